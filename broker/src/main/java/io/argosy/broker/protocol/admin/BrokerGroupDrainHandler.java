package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.session.ClientDescription;
import io.argosy.broker.state.command.BrokerGroupStage;
import io.argosy.broker.state.command.SetBrokerGroupStage;
import io.argosy.broker.state.topic.BrokerGroupLifecycle;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.ChangeStageRequest;
import io.argosy.proto.v1.ChangeStageResponse;
import io.argosy.proto.v1.DescribeLeftRequest;
import io.argosy.proto.v1.DescribeLeftResponse;
import io.argosy.proto.v1.Left;
import io.argosy.server.session.ClientKind;
import java.time.InstantSource;

/** Handles the admin requests that drain, undrain and remove a broker group. They run on its Raft leader. */
final class BrokerGroupDrainHandler {
    private final AdminDependencies dependencies;
    private final InstantSource clock;
    private final BrokerGroupLifecycle lifecycle;

    /** The index of the last applied entry, or 0 before the first. */
    private volatile long appliedIndex;

    BrokerGroupDrainHandler(AdminDependencies dependencies, InstantSource clock) {
        this.dependencies = dependencies;
        this.clock = clock;
        this.lifecycle = dependencies.topics().lifecycle();
        dependencies
                .state()
                .machine()
                .onApplied(entries ->
                        appliedIndex = entries.get(entries.size() - 1).index());
    }

    void describeRemainingData(DescribeLeftRequest request, AdminCall<DescribeLeftResponse> call) {
        call.respond(remainingData());
    }

    private DescribeLeftResponse remainingData() {
        DescribeLeftResponse.Builder left = UndrainedDataScanner.scan(
                dependencies.state(),
                dependencies.leader().clients().subscriptionsByGroup(),
                dependencies.groupName(),
                DelayedMessageHandler.LOOKUPS_MAX);
        long knownMillis = lifecycle.routePropagationEndMillis();
        long producers =
                lifecycle.current() == BrokerGroupStage.LEAVING && clock.millis() < knownMillis ? producerCount() : 0;
        if (producers > 0) {
            left.addLeft(Left.newBuilder()
                    .setKind(Left.Kind.OLD_ROUTES)
                    .setCount(producers)
                    .setUntilMillis(knownMillis));
        }
        return left.setStatus(AdminResponses.OK)
                .setLeaving(lifecycle.current() == BrokerGroupStage.LEAVING)
                .build();
    }

    private long producerCount() {
        return dependencies.leader().clients().list("", Integer.MAX_VALUE, "").stream()
                .filter(client -> client.type() == ClientKind.PRODUCER
                        && client.departure() == ClientDescription.DepartureKind.NONE)
                .count();
    }

    void changeLifecycleStage(ChangeStageRequest request, AdminCall<ChangeStageResponse> call) {
        switch (request.getStage()) {
            case BROKER_GROUP_STAGE_SERVING -> proposeLifecycleStage(BrokerGroupStage.SERVING, 0, call);
            case BROKER_GROUP_STAGE_LEAVING -> proposeLifecycleStage(BrokerGroupStage.LEAVING, 0, call);
            case BROKER_GROUP_STAGE_GONE -> removeBrokerGroupIfEmpty(call);
            case BROKER_GROUP_STAGE_UNSPECIFIED, UNRECOGNIZED ->
                call.end(AdminResponses.invalid(
                        "the request does not specify whether to drain, undrain or remove the broker group"));
        }
    }

    private void removeBrokerGroupIfEmpty(AdminCall<ChangeStageResponse> call) {
        // Read the applied index before checking that the broker group is empty, so that the check covers at least all
        // entries up to that index.
        long emptyAtIndex = appliedIndex;
        var parts = dependencies
                .topics()
                .topicsMatching(topic -> topic.partitionMap().isPresent());
        if (!parts.isEmpty()) {
            call.end(rejection("has partitions of topic " + parts.get(0).name()
                    + ", and a partition never changes its broker group: move the replicas with 'argosy cluster plan',"
                    + " or stop the topic's Kafka clients and run 'argosy topic alter --unpin'"));
        } else if (remainingData().getLeftCount() > 0) {
            call.end(rejection("is not drained yet: run 'argosy broker-group list' to see what remains"));
        } else {
            proposeLifecycleStage(BrokerGroupStage.GONE, emptyAtIndex, call);
        }
    }

    private void proposeLifecycleStage(
            BrokerGroupStage wanted, long emptyAtIndex, AdminCall<ChangeStageResponse> call) {
        call.propose(new SetBrokerGroupStage(clock.millis(), wanted, emptyAtIndex), BrokerGroupStage.class, now -> {
            ChangeStageResponse.Builder response = ChangeStageResponse.newBuilder();
            if (now == wanted) {
                return response.setStatus(AdminResponses.OK).build();
            }
            return response.setOvertaken(now == BrokerGroupStage.LEAVING)
                    .setStatus(rejection(
                            switch (now) {
                                case SERVING -> "is not being drained: run 'argosy broker-group drain' first";
                                case LEAVING ->
                                    "received new data while the command was checking that it is empty: try again";
                                case GONE -> "was permanently removed from the cluster";
                            }))
                    .build();
        });
    }

    private AdminStatus rejection(String reason) {
        return AdminResponses.failedPrecondition("broker group " + dependencies.groupName() + " " + reason);
    }
}
