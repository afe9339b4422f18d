package io.argosy.broker.simulation.leader;

import io.argosy.broker.simulation.checker.CompactionChecker.Queue;
import io.argosy.proto.v2.AckMessageEntry;
import io.argosy.proto.v2.AckMessageRequest;
import io.argosy.proto.v2.AckMessageResponse;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.ReceiveMessageResponse;
import io.argosy.server.session.ClientActivityListener.TopicSubscription;
import io.argosy.server.session.ClientKind;
import io.argosy.wire.protocol.LeaseRenewalTerms;
import io.argosy.wire.protocol.RangeDelivery;
import java.util.List;
import java.util.SplittableRandom;

/**
 * The only consumer of a consumer group with its name. It acknowledges some responses late or never, so that compaction removes
 * leased messages and those that wait for their redelivery.
 */
abstract class SoleConsumer extends ClientProcess {

    private static final long POLL_MILLIS = 10_000;
    private static final long INVISIBLE_MILLIS = 10_000;
    private static final long RPC_TIMEOUT_NANOS = 3 * VirtualTime.SECOND;

    final String topic;
    final String tags;
    private final boolean usesRanges;
    private final int batchSize;

    SoleConsumer(BrokerSimulation simulation, String name, String topic, String tags, SplittableRandom random) {
        super(simulation, name, random);
        this.topic = topic;
        this.tags = tags;
        this.usesRanges = random.nextInt(3) == 0;
        this.batchSize = random.nextBoolean() ? 32 : 2 + random.nextInt(8);
    }

    @Override
    String language() {
        return usesRanges ? PushConsumer.ARGOSY_LANGUAGE : "JAVA";
    }

    @Override
    void register(BrokerProcess replica) {
        var clients = replica.leader().clients();
        clients.onActivity(name, usesRanges ? ClientKind.PUSH_CONSUMER : ClientKind.SIMPLE_CONSUMER, name);
        clients.onSubscriptions(name, List.of(new TopicSubscription(topic, false, tags)));
    }

    @Override
    void start() {
        simulation.checker().recordEvent(name + " subscribes to " + tags + (usesRanges ? " with ranges" : ""));
        super.start();
        receive();
        observeOffsets();
    }

    abstract void onDelivered(Queue queue, Message message);

    /** Called every second with the consumer group's offset. */
    abstract void onCommitted(Queue queue, long offset);

    private void receive() {
        var request = ReceiveMessageRequest.newBuilder()
                .setGroup(resource(name))
                .setMessageQueue(MessageQueue.newBuilder().setTopic(resource(topic)))
                .setFilterExpression(tagFilter(tags))
                .setLongPollingTimeout(duration(POLL_MILLIS))
                .setBatchSize(batchSize);
        if (usesRanges) {
            LeaseRenewalTerms.setRenewalFlag(RangeDelivery.request(request.setAutoRenew(true), 1 << 20));
        } else {
            request.setInvisibleDuration(duration(INVISIBLE_MILLIS));
        }
        call(
                "ReceiveMessage",
                request.build(),
                ReceiveMessageResponse.parser(),
                POLL_MILLIS * VirtualTime.MILLI + RPC_TIMEOUT_NANOS,
                responses -> process(ReadingClient.messages(responses)),
                () -> schedule(VirtualTime.SECOND, this::receive));
    }

    private void process(List<Message> messages) {
        var acks = AckMessageRequest.newBuilder().setGroup(resource(name)).setTopic(resource(topic));
        for (Message message : messages) {
            onDelivered(new Queue(topic, message.getSystemProperties().getQueueId()), message);
            acks.addEntries(AckMessageEntry.newBuilder()
                    .setMessageId(ReadingClient.idOf(message))
                    .setReceiptHandle(ReadingClient.receiptHandleOf(message)));
        }
        boolean isSlow = random.nextInt(4) == 0
                && simulation.time().millis() < simulation.script().durationMillis() - 2 * INVISIBLE_MILLIS;
        if (!messages.isEmpty() && (!isSlow || usesRanges || random.nextBoolean())) {
            schedule(
                    isSlow ? random.nextLong(INVISIBLE_MILLIS * VirtualTime.MILLI) : 0,
                    () -> acknowledge(acks.build()));
        }
        schedule(random.nextLong(isSlow ? 8 * VirtualTime.SECOND : 200 * VirtualTime.MILLI), this::receive);
    }

    private void acknowledge(AckMessageRequest acks) {
        Runnable retry = () -> schedule(VirtualTime.SECOND, () -> acknowledge(acks));
        call(
                "AckMessage",
                acks,
                AckMessageResponse.parser(),
                RPC_TIMEOUT_NANOS,
                responses -> {
                    if (responses.get(0).getStatus().getCodeValue() >= Code.TOO_MANY_REQUESTS_VALUE) {
                        retry.run();
                    }
                },
                retry);
    }

    private void observeOffsets() {
        simulation
                .leader()
                .flatMap(leader -> leader.state().consumerGroups().group(name))
                .ifPresent(group -> group.queues()
                        .forEach(progress -> onCommitted(new Queue(topic, progress.queueId()), progress.baseOffset())));
        schedule(VirtualTime.SECOND, this::observeOffsets);
    }
}
