package io.argosy.cli.migrate.source;

import io.argosy.cli.migrate.source.PendingMessages.OpenTransaction;
import io.argosy.cli.migrate.source.SourceBroker.Bounds;
import io.argosy.server.remoting.RemotingProperties;
import io.argosy.server.remoting.StoredRemotingMessage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * Follows the open transactions of some topics on one broker.
 *
 * <p>RocketMQ's checker has consumer offsets in the queues of half messages and of outcomes. A half message below its
 * offset has ended, or was copied to the end of the queue, so the history before those offsets is not needed.
 */
final class TransactionTracker {

    private record Half(long identity, OpenTransaction transaction) {}

    private final RocketMqBroker broker;
    private final Set<String> topics;
    private final NavigableMap<Long, Half> withoutOutcome = new TreeMap<>();

    /** An outcome names one copy of a half message, and ends the others too. */
    private final Set<Long> ended = new HashSet<>();

    private long epoch = -1;
    private long nextHalf;
    private long nextOutcome;

    TransactionTracker(RocketMqBroker broker, Set<String> topics) {
        this.broker = broker;
        this.topics = topics;
    }

    synchronized List<OpenTransaction> open() {
        return broker.channel().onOneMaster("read the open transactions", () -> {
            if (epoch != broker.masterEpoch()) {
                // A new master may lack records that the old one had.
                epoch = broker.masterEpoch();
                withoutOutcome.clear();
                ended.clear();
                nextHalf = 0;
                nextOutcome = 0;
            }
            catchUp();
            Map<Long, OpenTransaction> open = new LinkedHashMap<>();
            withoutOutcome.values().forEach(half -> open.putIfAbsent(half.identity(), half.transaction()));
            open.keySet().removeAll(ended);
            return List.copyOf(open.values());
        });
    }

    private void catchUp() {
        Map<SourceQueue, Long> checked = new HashMap<>();
        broker.offsetsOf(SystemTopics.TRANSACTION_GROUP::equals)
                .forEach(offset -> checked.put(offset.queue(), offset.offset()));
        broker.awaitIndexing();
        // In this order, every outcome refers to a half message below that queue's end.
        Bounds outcomes = broker.bounds(SystemTopics.TRANSACTION_OUTCOMES);
        Bounds halves = broker.bounds(SystemTopics.HALF_MESSAGES);

        long firstHalf = Math.max(halves.start(), checked.getOrDefault(SystemTopics.HALF_MESSAGES, 0L));
        withoutOutcome.headMap(firstHalf).clear();
        broker.reader()
                .scan(
                        SystemTopics.HALF_MESSAGES,
                        Math.max(nextHalf, firstHalf),
                        halves.end(),
                        this::addHalf,
                        this::requireDeleted);
        nextHalf = halves.end();

        List<Long> earlier = new ArrayList<>();
        long firstOutcome = Math.max(outcomes.start(), checked.getOrDefault(SystemTopics.TRANSACTION_OUTCOMES, 0L));
        broker.reader()
                .scan(
                        SystemTopics.TRANSACTION_OUTCOMES,
                        Math.max(nextOutcome, firstOutcome),
                        outcomes.end(),
                        outcome -> addOutcome(outcome, firstHalf, earlier),
                        this::requireDeleted);
        nextOutcome = outcomes.end();

        if (!withoutOutcome.isEmpty()) {
            broker.reader()
                    .readAt(
                            SystemTopics.HALF_MESSAGES,
                            earlier.stream().mapToLong(Long::longValue),
                            this::requireDeleted)
                    .values()
                    .forEach(half -> ended.add(identityOf(half, half.properties())));
        }
    }

    private void addHalf(StoredRemotingMessage half) {
        Map<String, String> properties = half.properties();
        String topic = properties.getOrDefault(MessageIdentity.REAL_TOPIC, "");
        if (topics.contains(topic)) {
            String producers = properties.getOrDefault(RemotingProperties.PRODUCER_GROUP, "");
            withoutOutcome.put(
                    half.queueOffset(),
                    new Half(
                            identityOf(half, properties),
                            new OpenTransaction(topic, producers, half.id(), half.bornMillis())));
        }
    }

    /** An outcome lists the offsets of half messages, separated by commas. */
    private void addOutcome(StoredRemotingMessage outcome, long firstHalf, List<Long> earlier) {
        for (String text : outcome.body().toStringUtf8().split(",", -1)) {
            if (text.matches("\\d{1,18}")) {
                long offset = Long.parseLong(text);
                Half half = withoutOutcome.remove(offset);
                if (half != null) {
                    ended.add(half.identity());
                } else if (offset < firstHalf) {
                    earlier.add(offset);
                }
            }
        }
    }

    private static long identityOf(StoredRemotingMessage half, Map<String, String> properties) {
        return MessageIdentity.of(
                properties.get(MessageIdentity.REAL_TOPIC) + '/' + properties.get(MessageIdentity.REAL_QUEUE_ID),
                half,
                properties);
    }

    private void requireDeleted(SourceQueue queue, QueueRead.Gap gap) {
        if (gap.kind() != QueueRead.Gap.Kind.DELETED) {
            throw gap.toException(
                    broker.name(),
                    queue,
                    "Make another replica the master, or wait until RocketMQ's transaction checks have passed it");
        }
    }
}
