package io.argosy.broker.simulation.leading;

import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.queue.QueueReader;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v2.Message;
import io.argosy.wire.name.ResourceNames;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Tells the judge where messages stand, as soon as the first replica knows. */
final class Places {

    /** From here on the oldest messages go (docs/concepts/retention.md), by whole files of the log. */
    private static final double TRIM_SHARE = 0.70;

    private static final long TRIM_MILLIS = 15_000;

    private final World world;
    private final Map<String, Long> ends = new TreeMap<>();
    private final Map<String, Long> begins = new TreeMap<>();
    private long fullMillis = Long.MIN_VALUE / 2;
    private long lookedAtIndex;

    Places(World world) {
        this.world = world;
    }

    void advanced(Life life, int topicId, int queueId, long end) {
        TopicView topic = life.state().topics().stored(topicId).orElseThrow();
        String queue = topic.name() + "/" + queueId;
        long from = ends.getOrDefault(queue, 0L);
        if (end <= from) {
            return;
        }
        ends.put(queue, end);
        QueueReader reader = new QueueReader(
                new MessageLog(life.log()::everything),
                life.state().topics(),
                life.state().saved());
        for (StoredMessage stored : reader.read(
                        topicId,
                        queueId,
                        life.state().queues().locate(topicId, queueId, from, (int) (end - from)),
                        Long.MAX_VALUE)
                .join()) {
            tell(topic.name(), queueId, stored);
        }
    }

    private void tell(String topic, int queueId, StoredMessage stored) {
        try {
            Message message = Message.parseFrom(stored.bytes());
            if (topic.startsWith(ResourceNames.DEAD_LETTER_PREFIX)) {
                world.judge()
                        .becomesLetter(
                                topic.substring(ResourceNames.DEAD_LETTER_PREFIX.length()),
                                message.getUserPropertiesOrThrow("DLQ_ORIGIN_MESSAGE_ID"),
                                message.getUserPropertiesOrThrow("DLQ_REASON").equals("expired"));
            } else if (topic.equals(AtomicOutputs.TOPIC)) {
                AtomicOutputs.reportStored(message, world.judge());
            } else {
                world.judge().stands(message.getSystemProperties().getMessageId(), topic, queueId, stored.offset());
            }
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("a stored message cannot be read", e);
        }
    }

    /** Permits the deletion of recent messages for a short time, as if the log were nearly full. */
    void allowTrim() {
        fullMillis = world.time().millis();
    }

    /** What was deleted since the last look: only what is old, unless the log was nearly full. */
    void look() {
        world.leader().ifPresent(life -> {
            if (life.log().share() >= TRIM_SHARE) {
                allowTrim();
            }
            if (life.log().appliedIndex() == lookedAtIndex) {
                return;
            }
            lookedAtIndex = life.log().appliedIndex();
            long keptSinceMillis = world.time().millis() - fullMillis < TRIM_MILLIS
                    ? Long.MAX_VALUE
                    : world.time().millis() - world.plan().retention().toMillis();
            TopicTable topics = life.state().topics();
            for (TopicView topic :
                    Stream.concat(topics.all().stream(), topics.deleted()).toList()) {
                for (int queueId = 0; queueId < topic.queueCount(); queueId++) {
                    long begin = life.state().queues().minOffset(topic.topicId(), queueId);
                    Long before = begins.put(topic.name() + "/" + queueId, begin);
                    if (begin > (before == null ? 0 : before)) {
                        world.judge().trimmed(topic.name(), queueId, begin, keptSinceMillis);
                    }
                }
            }
        });
    }
}
