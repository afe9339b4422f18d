package io.argosy.cli.migrate.source;

import io.argosy.cli.migrate.source.PendingMessages.OpenTransaction;
import io.argosy.cli.migrate.source.SourceBroker.Bounds;
import io.argosy.server.remoting.RemotingProperties;
import io.argosy.server.remoting.StoredRemotingMessage;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Follows the open transactions of some topics on one broker.
 *
 * <p>RocketMQ's checker has consumer offsets in the queues of half messages and of outcomes. A half message below its
 * offset has ended, or was copied to the end of the queue, so only a copy needs the history before those offsets: a
 * producer can still end the transaction with the offset of the original, and the checker then ignores that outcome
 * and continues to copy the half message.
 */
final class TransactionTracker {

    /** The checker adds one of these properties to each copy. */
    private static final Set<String> COPY_PROPERTIES = Set.of("TRANSACTION_CHECK_TIMES", "TRAN_PREPARED_QUEUE_OFFSET");

    private record Half(long identity, long earliestCopyMillis, OpenTransaction transaction) {}

    private final RocketMqBroker broker;
    private final Set<String> topics;
    private final NavigableMap<Long, Half> withoutOutcome = new TreeMap<>();

    /** An outcome names one copy of a half message, and ends the others too. */
    private final Set<Long> ended = new HashSet<>();

    /** The transactions whose half messages and outcomes have all been read. */
    private final Set<Long> complete = new HashSet<>();

    private long epoch = -1;
    private long firstUnchecked;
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
                ended.clear();
                restartAt(0, 0);
            }
            catchUp();
            readHistoryOfCopies();
            return openHalves().stream().map(Half::transaction).toList();
        });
    }

    private void restartAt(long half, long outcome) {
        withoutOutcome.clear();
        complete.clear();
        nextHalf = half;
        nextOutcome = outcome;
    }

    /** Returns one half message of each open transaction. */
    private Collection<Half> openHalves() {
        Map<Long, Half> open = new LinkedHashMap<>();
        withoutOutcome.tailMap(firstUnchecked).values().forEach(half -> open.putIfAbsent(half.identity(), half));
        open.keySet().removeIf(ended::contains);
        return open.values();
    }

    private void catchUp() {
        Map<SourceQueue, Long> checked = new HashMap<>();
        broker.offsetsOf(SystemTopics.TRANSACTION_GROUP::equals)
                .forEach(offset -> checked.put(offset.queue(), offset.offset()));
        broker.awaitIndexing();
        // In this order, every outcome refers to a half message below that queue's end.
        Bounds outcomes = broker.bounds(SystemTopics.TRANSACTION_OUTCOMES);
        Bounds halves = broker.bounds(SystemTopics.HALF_MESSAGES);

        firstUnchecked = Math.max(halves.start(), checked.getOrDefault(SystemTopics.HALF_MESSAGES, 0L));
        long firstOutcome = Math.max(outcomes.start(), checked.getOrDefault(SystemTopics.TRANSACTION_OUTCOMES, 0L));
        if (nextHalf < firstUnchecked || nextOutcome < firstOutcome) {
            restartAt(firstUnchecked, firstOutcome);
        }
        broker.reader().scan(SystemTopics.HALF_MESSAGES, nextHalf, halves.end(), this::addHalf, this::requireDeleted);
        nextHalf = halves.end();
        broker.reader()
                .scan(
                        SystemTopics.TRANSACTION_OUTCOMES,
                        nextOutcome,
                        outcomes.end(),
                        this::addOutcome,
                        this::requireDeleted);
        nextOutcome = outcomes.end();
    }

    /** Reads the earlier half messages and outcomes of the open transactions whose originals have not been read. */
    private void readHistoryOfCopies() {
        List<Half> copies = openHalves().stream()
                .filter(half -> !complete.contains(half.identity()))
                .toList();
        if (copies.isEmpty()) {
            return;
        }
        Set<Long> identities = copies.stream().map(Half::identity).collect(Collectors.toSet());
        long fromMillis =
                copies.stream().mapToLong(Half::earliestCopyMillis).min().orElseThrow();
        broker.reader()
                .scanSince(
                        SystemTopics.HALF_MESSAGES,
                        fromMillis,
                        firstUnchecked,
                        record -> halfOf(record)
                                .filter(half -> identities.contains(half.identity()))
                                .ifPresent(half -> withoutOutcome.put(record.queueOffset(), half)));
        broker.reader().scanSince(SystemTopics.TRANSACTION_OUTCOMES, fromMillis, nextOutcome, this::addOutcome);
        complete.addAll(identities);
    }

    private void addHalf(StoredRemotingMessage record) {
        halfOf(record).ifPresent(half -> {
            withoutOutcome.put(record.queueOffset(), half);
            if (Collections.disjoint(record.properties().keySet(), COPY_PROPERTIES)) {
                complete.add(half.identity());
            }
        });
    }

    /** Returns empty for a half message of another topic. */
    private Optional<Half> halfOf(StoredRemotingMessage record) {
        Map<String, String> properties = record.properties();
        String topic = properties.getOrDefault(MessageIdentity.REAL_TOPIC, "");
        if (!topics.contains(topic)) {
            return Optional.empty();
        }
        String producers = properties.getOrDefault(RemotingProperties.PRODUCER_GROUP, "");
        return Optional.of(new Half(
                identityOf(record, properties),
                MessageIdentity.earliestCopyMillis(record),
                new OpenTransaction(topic, producers, record.id(), record.bornMillis())));
    }

    /** An outcome lists the offsets of half messages, separated by commas. */
    private void addOutcome(StoredRemotingMessage outcome) {
        for (String text : outcome.body().toStringUtf8().split(",", -1)) {
            Half half = text.matches("\\d{1,18}") ? withoutOutcome.remove(Long.parseLong(text)) : null;
            if (half != null) {
                ended.add(half.identity());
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
