package io.argosy.broker.simulation.leader;

import io.argosy.broker.simulation.checker.CompactionChecker.Queue;
import io.argosy.broker.simulation.checker.NeedModel;
import io.argosy.proto.v2.AckMessageEntry;
import io.argosy.proto.v2.AckMessageRequest;
import io.argosy.proto.v2.AckMessageResponse;
import io.argosy.proto.v2.ChangeInvisibleDurationRequest;
import io.argosy.proto.v2.ChangeInvisibleDurationResponse;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.ReceiveMessageResponse;
import io.argosy.server.session.ClientActivityListener.TopicSubscription;
import io.argosy.server.session.ClientKind;
import java.util.List;
import java.util.SplittableRandom;

/** The only simple consumer of a consumer group in a {@link SpaceWorkload}. It fails with some messages, and retries others late. */
final class RetryingConsumer extends ClientProcess {

    static final int ATTEMPTS_MAX = 2;

    private static final long POLL_MILLIS = 5_000;
    private static final long INVISIBLE_MILLIS = 10_000;
    private static final long RPC_TIMEOUT_NANOS = 3 * VirtualTime.SECOND;

    /**
     * @param failingPercent the messages that always fail, and so move to the dead-letter queue
     * @param retryInterval one of so many messages fails once, and is retried late; 0 for none
     * @param retryDelayMillis the delay of that retry
     */
    record Behavior(int failingPercent, int retryInterval, long retryDelayMillis, OffsetConsumer.Absence absence) {}

    private final String topic;
    private final Behavior behavior;

    RetryingConsumer(
            BrokerSimulation simulation, String group, String topic, Behavior behavior, SplittableRandom random) {
        super(simulation, group, random);
        this.topic = topic;
        this.behavior = behavior;
    }

    private NeedModel needs() {
        return simulation.checker().needs();
    }

    @Override
    String language() {
        return "JAVA";
    }

    private boolean isAbsent() {
        return behavior.absence.includes(simulation.time().millis());
    }

    @Override
    void register(BrokerProcess replica) {
        if (!isAbsent()) {
            var clients = replica.leader().clients();
            clients.onActivity(name, ClientKind.SIMPLE_CONSUMER, name);
            clients.onSubscriptions(name, List.of(new TopicSubscription(topic, false, "*")));
        }
    }

    @Override
    void start() {
        simulation.checker().recordEvent(name + " reads " + topic + " with " + behavior);
        needs().onJoinRequested(name, topic);
        super.start();
        receive();
    }

    private void receive() {
        Runnable next = () -> schedule(random.nextLong(2 * VirtualTime.SECOND), this::receive);
        if (isAbsent()) {
            disconnect();
            next.run();
            return;
        }
        var request = ReceiveMessageRequest.newBuilder()
                .setGroup(resource(name))
                .setMessageQueue(MessageQueue.newBuilder().setTopic(resource(topic)))
                .setFilterExpression(tagFilter("*"))
                .setLongPollingTimeout(duration(POLL_MILLIS))
                .setInvisibleDuration(duration(INVISIBLE_MILLIS))
                .setBatchSize(32);
        call(
                "ReceiveMessage",
                request.build(),
                ReceiveMessageResponse.parser(),
                POLL_MILLIS * VirtualTime.MILLI + RPC_TIMEOUT_NANOS,
                responses -> {
                    ReadingClient.messages(responses).forEach(this::process);
                    next.run();
                },
                next);
    }

    private void process(Message message) {
        var system = message.getSystemProperties();
        long offset = system.getQueueOffset();
        // The factor spreads the failing offsets evenly.
        if (offset * 37 % 100 >= 100 - behavior.failingPercent) {
            return;
        }
        if (behavior.retryInterval > 0 && offset % behavior.retryInterval == 1 && system.getDeliveryAttempt() == 1) {
            retryLater(message);
        } else {
            acknowledge(message, new Queue(topic, system.getQueueId()), offset);
        }
    }

    private void retryLater(Message message) {
        var request = ChangeInvisibleDurationRequest.newBuilder()
                .setGroup(resource(name))
                .setTopic(resource(topic))
                .setReceiptHandle(ReadingClient.receiptHandleOf(message))
                .setMessageId(ReadingClient.idOf(message))
                .setInvisibleDuration(duration(behavior.retryDelayMillis));
        call(
                "ChangeInvisibleDuration",
                request.build(),
                ChangeInvisibleDurationResponse.parser(),
                RPC_TIMEOUT_NANOS,
                responses -> simulation.checker().count("late retries"),
                () -> {});
    }

    /** After a failure, the end of the lease brings the message again. */
    private void acknowledge(Message message, Queue queue, long offset) {
        var request = AckMessageRequest.newBuilder()
                .setGroup(resource(name))
                .setTopic(resource(topic))
                .addEntries(AckMessageEntry.newBuilder()
                        .setMessageId(ReadingClient.idOf(message))
                        .setReceiptHandle(ReadingClient.receiptHandleOf(message)));
        needs().onAckRequested(name, queue, offset);
        call(
                "AckMessage",
                request.build(),
                AckMessageResponse.parser(),
                RPC_TIMEOUT_NANOS,
                responses -> {
                    if (responses.get(0).getStatus().getCode() == Code.OK) {
                        needs().onJoined(name);
                        needs().onAcknowledged(name, queue, offset);
                    }
                },
                () -> {});
    }
}
