package io.argosy.broker.simulation.leader;

import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.PullMessageRequest;
import io.argosy.proto.v2.PullMessageResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** Reads all queues of a topic from their beginning, and knows itself how far it is. */
final class PullConsumer extends ClientProcess {

    private static final String GROUP = "pulls";
    private static final long POLL_MILLIS = 5_000;
    private static final long RPC_TIMEOUT_NANOS = 8 * VirtualTime.SECOND;

    private final String topic;
    private int queueCount;

    PullConsumer(BrokerSimulation simulation, String name, String topic, SplittableRandom random) {
        super(simulation, name, random);
        this.topic = topic;
    }

    @Override
    String language() {
        return "JAVA";
    }

    @Override
    void register(BrokerProcess replica) {}

    @Override
    void start() {
        super.start();
        discoverQueues();
    }

    /** Some are added while it reads. */
    private void discoverQueues() {
        if (simulation.topicExists(topic)) {
            for (int now = simulation.queueCountOf(topic); queueCount < now; queueCount++) {
                pull(queueCount, 0);
            }
        }
        schedule(10 * VirtualTime.SECOND, this::discoverQueues);
    }

    private void pull(int queueId, long from) {
        call(
                "PullMessage",
                PullMessageRequest.newBuilder()
                        .setGroup(resource(GROUP))
                        .setMessageQueue(MessageQueue.newBuilder()
                                .setTopic(resource(topic))
                                .setId(queueId))
                        .setOffset(from)
                        .setFilterExpression(tagFilter("*"))
                        .setBatchSize(1 + random.nextInt(16))
                        .setLongPollingTimeout(duration(POLL_MILLIS))
                        .build(),
                PullMessageResponse.parser(),
                RPC_TIMEOUT_NANOS,
                responses -> onPulled(queueId, from, responses),
                () -> schedule(VirtualTime.SECOND, () -> pull(queueId, from)));
    }

    private void onPulled(int queueId, long from, List<PullMessageResponse> responses) {
        long next = from;
        List<String> ids = new ArrayList<>();
        for (PullMessageResponse response : responses) {
            if (response.hasMessage()) {
                ids.add(ReadingClient.idOf(response.getMessage()));
            } else if (response.hasNextOffset()) {
                next = response.getNextOffset();
            }
        }
        simulation.offsetObserver().checkDeletions();
        simulation.checker().onPulled(name, topic, queueId, from, ids, next);
        long then = next;
        Code code = responses.get(0).getStatus().getCode();
        schedule(code == Code.OK ? 0 : VirtualTime.SECOND, () -> pull(queueId, then));
    }
}
