package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.broker.leader.consume.TopicStartTimes;
import io.argosy.proto.v1.DescribeTopicStartRequest;
import io.argosy.proto.v1.DescribeTopicStartResponse;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks the other broker groups for their {@link TopicStartTimes}, and responds to them. */
public record TopicStartRpc(BrokerGroupCluster cluster, BrokerGroupRpcClient network) implements TopicStartTimes.Peers {

    private static final Logger log = LoggerFactory.getLogger(TopicStartRpc.class);

    static DescribeTopicStartResponse respond(AdminDependencies dependencies, DescribeTopicStartRequest request) {
        var response = DescribeTopicStartResponse.newBuilder().setStatus(AdminResponses.OK);
        TopicStartTimes times = dependencies.consumeService().startTimes();
        dependencies
                .topics()
                .topic(request.getTopic())
                .ifPresent(topic -> times.startMillis(request.getGroup(), topic).ifPresent(response::setStartMillis));
        return response.build();
    }

    @Override
    public boolean exist() {
        return !cluster.isAlone();
    }

    @Override
    public CompletableFuture<OptionalLong> earliestStartMillis(String group, String topic) {
        var request = DescribeTopicStartRequest.newBuilder()
                .setGroup(group)
                .setTopic(topic)
                .build();
        return cluster.survey().thenCompose(view -> {
            List<CompletableFuture<OptionalLong>> times = view.peers().stream()
                    .filter(Peer::responsive)
                    .map(peer -> ask(peer, request))
                    .toList();
            return CompletableFuture.allOf(times.toArray(CompletableFuture<?>[]::new))
                    .thenApply(_ -> times.stream()
                            .flatMapToLong(time -> time.join().stream())
                            .min());
        });
    }

    private CompletableFuture<OptionalLong> ask(Peer peer, DescribeTopicStartRequest request) {
        return network.describeTopicStart(peer.address(), request)
                .thenApply(response ->
                        response.hasStartMillis() ? OptionalLong.of(response.getStartMillis()) : OptionalLong.empty())
                .exceptionally(failure -> {
                    log.info(
                            "a broker group has not reported when a consumer group started brokerGroup={} group={} topic={} reason={}",
                            peer.listing().name(),
                            request.getGroup(),
                            request.getTopic(),
                            failure.getMessage());
                    return OptionalLong.empty();
                });
    }
}
