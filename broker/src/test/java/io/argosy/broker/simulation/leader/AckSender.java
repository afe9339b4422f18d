package io.argosy.broker.simulation.leader;

import io.argosy.proto.v2.AckMessageEntry;
import io.argosy.proto.v2.AckMessageRequest;
import io.argosy.proto.v2.AckMessageResponse;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.wire.protocol.RangeDelivery;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Sends a simulated consumer's acknowledgements for one topic, and retries each until the broker has decided. */
final class AckSender {

    private static final long RPC_TIMEOUT_NANOS = 3 * VirtualTime.SECOND;
    /** Much longer than in the real client, so that slow simulated listeners form ranges too. */
    private static final long LINGER_NANOS_MAX = 400 * VirtualTime.MILLI;

    private record Ack(String id, String handle, int queueId, long offset, Runnable then) {}

    private final ReadingClient consumer;
    private final String topic;
    private final List<Ack> waiting = new ArrayList<>();

    AckSender(ReadingClient consumer, String topic) {
        this.consumer = consumer;
        this.topic = topic;
    }

    void add(Message message, Runnable then) {
        SystemProperties system = message.getSystemProperties();
        waiting.add(new Ack(
                system.getMessageId(), system.getReceiptHandle(), system.getQueueId(), system.getQueueOffset(), then));
        if (!consumer.usesRanges()) {
            flush();
        } else if (waiting.size() == 1) {
            consumer.schedule(consumer.random.nextLong(LINGER_NANOS_MAX), this::flush);
        }
    }

    private void flush() {
        waiting.sort(Comparator.comparingInt(Ack::queueId).thenComparingLong(Ack::offset));
        List<Ack> range = new ArrayList<>();
        for (Ack ack : waiting) {
            consumer.simulation.checker().onAckSent(consumer.name, ack.id, ack.handle);
            if (!range.isEmpty() && !ack.handle.equals(RangeDelivery.handleAt(range.get(0).handle, range.size()))) {
                send(range);
                range = new ArrayList<>();
            }
            range.add(ack);
        }
        send(range);
        waiting.clear();
    }

    private void send(List<Ack> range) {
        var entry = AckMessageEntry.newBuilder().setReceiptHandle(range.get(0).handle);
        Runnable retry = () -> consumer.schedule(VirtualTime.SECOND, () -> send(range));
        consumer.call(
                "AckMessage",
                AckMessageRequest.newBuilder()
                        .setGroup(ClientProcess.resource(consumer.group))
                        .setTopic(ClientProcess.resource(topic))
                        .addEntries(
                                consumer.usesRanges()
                                        ? RangeDelivery.setCount(entry, range.size())
                                        : entry.setMessageId(range.get(0).id))
                        .build(),
                AckMessageResponse.parser(),
                RPC_TIMEOUT_NANOS,
                responses -> {
                    Code code = responses.get(0).getStatus().getCode();
                    if (code == Code.OK || code == Code.INVALID_RECEIPT_HANDLE) {
                        onDecided(range, code == Code.OK);
                    } else {
                        retry.run();
                    }
                },
                retry);
    }

    private void onDecided(List<Ack> range, boolean accepted) {
        for (Ack ack : range) {
            if (accepted || range.size() == 1) {
                consumer.simulation.checker().onAcked(consumer.name, ack.id, ack.handle, accepted);
                ack.then.run();
            } else {
                send(List.of(ack)); // The response does not say which messages of the range were rejected.
            }
        }
    }
}
