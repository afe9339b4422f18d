package io.argosy.broker.simulation.leader;

import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.ReceiveMessageResponse;
import io.argosy.server.session.ClientKind;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/** Names its own time with each receive, works through what it gets, and sometimes forgets to acknowledge. */
final class SimpleConsumer extends ReadingClient {

    private static final long POLL_MILLIS = 5_000;
    private static final long INVISIBLE_MILLIS = 10_000;
    private static final int MESSAGES_PER_OMITTED_ACK = 12;

    private final int batchSize;
    private final long processingMillis;

    SimpleConsumer(
            BrokerSimulation simulation,
            String name,
            String group,
            Map<String, String> expressions,
            int batchSize,
            long processingMillis,
            SplittableRandom random) {
        super(simulation, name, group, expressions, random);
        this.batchSize = batchSize;
        this.processingMillis = processingMillis;
    }

    @Override
    String language() {
        return "JAVA";
    }

    @Override
    ClientKind type() {
        return ClientKind.SIMPLE_CONSUMER;
    }

    @Override
    String describeBehavior() {
        return "simple, " + batchSize + " at a time, works for " + processingMillis + " ms";
    }

    @Override
    long leaseMillisMax(String topic) {
        return INVISIBLE_MILLIS;
    }

    @Override
    void start() {
        super.start();
        schedule(random.nextLong(VirtualTime.SECOND), this::receiveNext);
    }

    private void receiveNext() {
        List<String> topics = List.copyOf(filtersByTopic.keySet());
        String topic = topics.get(random.nextInt(topics.size()));
        receive(
                ReceiveMessageRequest.newBuilder()
                        .setBatchSize(batchSize)
                        .setInvisibleDuration(duration(INVISIBLE_MILLIS)),
                topic,
                0,
                POLL_MILLIS,
                responses -> onResponse(topic, responses),
                () -> schedule(VirtualTime.SECOND, this::receiveNext));
    }

    private void onResponse(String topic, List<ReceiveMessageResponse> responses) {
        recordResponse(topic, responses);
        Code code = responses.get(0).getStatus().getCode();
        List<Message> messages = messages(responses);
        if (messages.isEmpty()) {
            schedule(code == Code.MESSAGE_NOT_FOUND ? 0 : VirtualTime.SECOND, this::receiveNext);
            return;
        }
        // The leases may have started at the time of the poll, if the response was delayed.
        recordDelivery(messages, lastPollMillis + INVISIBLE_MILLIS);
        process(topic, messages, 0);
    }

    private void process(String topic, List<Message> messages, int next) {
        if (next == messages.size()) {
            receiveNext();
            return;
        }
        Message message = messages.get(next);
        if (simulation.shouldConsumerCrashOn(idOf(message))) {
            simulation.crashOnMessage(this, idOf(message));
            return;
        }
        schedule((processingMillis / 2 + random.nextLong(processingMillis + 1)) * VirtualTime.MILLI, () -> {
            if (!simulation.shouldConsumerFailOn(idOf(message)) && random.nextInt(MESSAGES_PER_OMITTED_ACK) > 0) {
                acknowledge(topic, message, () -> {});
            }
            process(topic, messages, next + 1);
        });
    }
}
