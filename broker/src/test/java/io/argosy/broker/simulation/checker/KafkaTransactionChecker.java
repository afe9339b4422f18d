package io.argosy.broker.simulation.checker;

import io.argosy.broker.simulation.checker.CompactionChecker.Queue;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks Kafka transactions without the broker's decisions. Each response, read and stable offset can prove that a transaction has
 * committed, or that it has not. Proof of both is a violation, and so is a commit that the producer has not requested.
 */
public final class KafkaTransactionChecker {

    /** The count of transactions that a delayed EndTxn has damaged, which the old protocol cannot rule out. */
    public static final String KAFKA_17754 = "KAFKA-17754 cases";

    /** A record as a reader gets it. */
    public record Copy(long offset, String name) {}

    /** A transaction as its producer knows it. */
    public static final class Transaction {
        private final String application;
        private final String name;
        private boolean commitRequested;
        private boolean endReported;
        private boolean exposed;
        private boolean damaged;
        private @Nullable String commitProof;
        private @Nullable Proof abortProof;

        private Transaction(String application, String name) {
            this.application = application;
            this.name = name;
        }

        @Override
        public String toString() {
            return name;
        }
    }

    /** @param rule the rule that is violated if the transaction turns out to be committed */
    private record Proof(Rule rule, String text) {}

    private static final class SentRecord {
        final Transaction transaction;
        final String name;
        final String key;
        final Queue queue;
        long offset = -1;
        boolean wasRead;

        SentRecord(Transaction transaction, String name, String key, Queue queue) {
            this.transaction = transaction;
            this.name = name;
            this.key = key;
            this.queue = queue;
        }

        boolean isCommitted() {
            return wasRead || (transaction.commitProof != null && !transaction.exposed);
        }
    }

    private static final class QueueModel {
        /** The records whose offset a response has revealed. */
        final NavigableMap<Long, SentRecord> records = new TreeMap<>();

        final Map<String, Reader> readers = new TreeMap<>();
        boolean isCompacted;
        long stableOffset;
    }

    private static final class Reader {
        final Set<Long> receivedOffsets = new HashSet<>();
        long position;
    }

    private final BiConsumer<String, String> trace;
    private final Map<Queue, QueueModel> queues = new LinkedHashMap<>();
    private final Map<String, SentRecord> records = new HashMap<>();
    private final Map<String, Transaction> transactions = new HashMap<>();
    private final Set<String> runningProducers = new TreeSet<>();
    private final Map<String, List<Transaction>> stagedByApplication = new TreeMap<>();
    /** By application, how many of its staged offsets a stable lookup has followed. */
    private final Map<String, Integer> lookedUpCounts = new HashMap<>();

    private final Consumer<String> eventCounter;

    /** @param trace takes an event and the application that it concerns */
    KafkaTransactionChecker(BiConsumer<String, String> trace, Consumer<String> eventCounter) {
        this.trace = trace;
        this.eventCounter = eventCounter;
    }

    public void addQueue(Queue queue, boolean isCompacted) {
        model(queue).isCompacted = isCompacted;
    }

    public boolean checks(String topic) {
        return queues.containsKey(new Queue(topic, 0));
    }

    private QueueModel model(Queue queue) {
        return queues.computeIfAbsent(queue, any -> new QueueModel());
    }

    /** Counts an event that shows what the history has exercised. */
    public void count(String event) {
        eventCounter.accept(event);
    }

    // ---- producers

    public void onProducerStarted(String application, String producer) {
        trace.accept(producer + " starts", application);
        runningProducers.add(producer);
    }

    public void onProducerStopped(String application, String producer, String reason) {
        trace.accept(producer + " " + reason, application);
        runningProducers.remove(producer);
    }

    public Transaction begin(String application, String name) {
        var transaction = new Transaction(application, name);
        transactions.put(name, transaction);
        return transaction;
    }

    public void onSent(Transaction transaction, String name, String key, Queue queue) {
        records.put(name, new SentRecord(transaction, name, key, queue));
    }

    /** A record outside of a transaction counts as a transaction that its acknowledgement commits. */
    public Transaction onPlainSent(String name, String key, Queue queue) {
        Transaction transaction = begin(name, name);
        transaction.commitRequested = true;
        onSent(transaction, name, key, queue);
        return transaction;
    }

    public void onAcknowledged(String name, long offset) {
        SentRecord record = locate(name, offset);
        trace.accept(name + " is acknowledged in " + record.queue + " at " + offset, record.transaction.application);
        if (offset < model(record.queue).stableOffset) {
            onPassedByStableOffset(record);
        }
    }

    private SentRecord locate(String name, long offset) {
        SentRecord record = records.get(name);
        if (record == null) {
            throw new RuleViolation(Rule.TXN_ISOLATED, "", "a reader gets '" + name + "', which nobody has sent");
        }
        SentRecord other = model(record.queue).records.putIfAbsent(offset, record);
        if ((record.offset >= 0 && record.offset != offset) || (other != null && !other.name.equals(name))) {
            throw new RuleViolation(
                    Rule.TXN_COMPLETE,
                    record.transaction.application,
                    name + " is at offset " + offset + " of " + record.queue + ", but "
                            + (other == null ? "also at " + record.offset : "so is " + other.name));
        }
        record.offset = offset;
        return record;
    }

    /** The broker has accepted a consumer offset, whose metadata is the transaction's name. */
    public void onOffsetStaged(Transaction transaction) {
        trace.accept(transaction + " has staged an offset", transaction.application);
        stagedOf(transaction.application).add(transaction);
    }

    /** All records and the offset of the transaction must be acknowledged. */
    public void onCommitRequested(Transaction transaction) {
        trace.accept("the commit of " + transaction + " is requested", transaction.application);
        transaction.commitRequested = true;
    }

    public void onOutcomeReported(Transaction transaction, boolean committed) {
        String text = transaction + " is reported as " + (committed ? "committed" : "aborted");
        trace.accept(text, transaction.application);
        transaction.endReported = true;
        if (committed) {
            proveCommit(transaction, Rule.TXN_OUTCOME, text);
        } else {
            proveAbort(transaction, Rule.TXN_OUTCOME, text);
        }
    }

    /** A producer that no other one has fenced gets an error from which clients do not recover. */
    public void onFatalError(Transaction transaction, String error) {
        contradict(transaction, Rule.TXN_OUTCOME, transaction + " ends with the fatal error " + error);
    }

    /** An earlier transaction's EndTxn of the old protocol arrives, and the broker has no way to tell that it is delayed. */
    public void onExposedToDelayedEnd(Transaction transaction) {
        trace.accept("a delayed EndTxn arrives during " + transaction, transaction.application);
        transaction.exposed = true;
    }

    // ---- consumer offsets

    private List<Transaction> stagedOf(String application) {
        return stagedByApplication.computeIfAbsent(application, any -> new ArrayList<>());
    }

    public int stagedCount(String application) {
        return stagedOf(application).size();
    }

    /**
     * A lookup that requires stable offsets has succeeded.
     *
     * @param stagedCount the {@link #stagedCount} when it was sent
     * @param name the transaction that has committed the offset; empty if there is no offset
     */
    public void onOffsetLookedUp(String application, int stagedCount, String name) {
        String text = "the stable consumer offset of " + application + " is that of '" + name + "'";
        trace.accept(text, application);
        List<Transaction> staged = stagedOf(application);
        Transaction found = transactions.get(name);
        if (found != null) {
            proveCommit(found, Rule.TXN_OFFSETS, text);
        }
        // An exposed transaction can commit an offset whose acknowledgement is still on its way.
        int firstLater = found != null && !staged.contains(found) ? stagedCount : staged.indexOf(found) + 1;
        for (int i = firstLater; i < stagedCount; i++) {
            proveAbort(staged.get(i), Rule.TXN_OFFSETS, text + ", not of " + staged.get(i));
        }
        lookedUpCounts.merge(application, stagedCount, Math::max);
    }

    // ---- stable offsets

    /** A replica or a response shows that no transaction below the offset is open. */
    public void onStableOffset(Queue queue, long offset) {
        QueueModel model = model(queue);
        if (offset > model.stableOffset) {
            model.records.subMap(model.stableOffset, offset).values().forEach(this::onPassedByStableOffset);
            model.stableOffset = offset;
        }
    }

    private void onPassedByStableOffset(SentRecord record) {
        if (!record.transaction.commitRequested) {
            proveAbort(
                    record.transaction,
                    Rule.TXN_STABLE_OFFSET,
                    "the stable offset of " + record.queue + " passed " + record.name + " before the commit request");
        }
    }

    /** Returns the offset that the stable offset has surely reached. */
    public long stableOffsetMin(Queue queue) {
        QueueModel model = model(queue);
        long offset = model.stableOffset;
        while (Optional.ofNullable(model.records.get(offset))
                .filter(record -> record.transaction.endReported)
                .isPresent()) {
            offset++;
        }
        return offset;
    }

    /** @param min the {@link #stableOffsetMin} when the request was sent */
    public void onStableOffsetListed(Queue queue, long offset, long min) {
        if (offset < min) {
            throw new RuleViolation(
                    Rule.TXN_PROGRESS,
                    "",
                    "the stable offset of " + queue + " is " + offset + ", but all transactions below " + min
                            + " have ended");
        }
        onStableOffset(queue, offset);
    }

    // ---- readers

    /** A reader begins, or begins again, at offset 0. */
    public void onReaderStarted(String reader, Queue queue) {
        model(queue).readers.put(reader, new Reader());
    }

    private Reader reader(String name, Queue queue) {
        return model(queue).readers.computeIfAbsent(name, any -> new Reader());
    }

    /** A consumer gets a record, possibly not for the first time. */
    public void onDelivered(String reader, Queue queue, Copy copy) {
        SentRecord record = locate(copy.name, copy.offset);
        record.wasRead = true;
        reader(reader, queue).receivedOffsets.add(copy.offset);
        proveCommit(record.transaction, Rule.TXN_ISOLATED, reader + " reads " + copy.name);
    }

    /** A reader by offset gets the records up to the offset at which it continues. */
    public void onRead(String reader, Queue queue, List<Copy> copies, long nextOffset) {
        for (Copy copy : copies) {
            if (reader(reader, queue).receivedOffsets.contains(copy.offset)) {
                throw new RuleViolation(Rule.TXN_COMPLETE, "", reader + " reads " + copy.name + " twice");
            }
            onDelivered(reader, queue, copy);
        }
        onAdvanced(reader, queue, nextOffset);
    }

    /** The reader, or the committed offset of its consumer group, has reached the offset. */
    public void onAdvanced(String name, Queue queue, long offset) {
        Reader reader = reader(name, queue);
        if (offset <= reader.position) {
            return;
        }
        QueueModel model = model(queue);
        for (SentRecord record : model.records.subMap(reader.position, offset).values()) {
            if (!model.isCompacted && !reader.receivedOffsets.contains(record.offset)) {
                proveAbort(record.transaction, Rule.TXN_COMPLETE, name + " skipped " + record.name);
            }
        }
        reader.position = offset;
        onStableOffset(queue, offset);
    }

    // ---- outcomes

    /** @param rule the rule that is violated if the producer has not requested a commit */
    private void proveCommit(Transaction transaction, Rule rule, String text) {
        transaction.commitProof = text;
        Proof abort = transaction.abortProof;
        if (!transaction.commitRequested) {
            contradict(transaction, rule, text + ", although no commit of " + transaction + " was requested");
        } else if (abort != null) {
            contradict(transaction, abort.rule, text + ", although " + abort.text);
        }
    }

    private void proveAbort(Transaction transaction, Rule rule, String text) {
        transaction.abortProof = new Proof(rule, text);
        if (transaction.commitProof != null) {
            contradict(transaction, rule, text + ", although " + transaction.commitProof);
        }
    }

    private void contradict(Transaction transaction, Rule rule, String text) {
        if (!transaction.exposed) {
            throw new RuleViolation(rule, transaction.application, text);
        }
        if (!transaction.damaged) {
            transaction.damaged = true;
            count(KAFKA_17754);
        }
    }

    // ---- the end

    /** Returns the offset after the last record that is known to be stored. */
    public long endOffset(Queue queue) {
        QueueModel model = model(queue);
        return Math.max(model.stableOffset, model.records.isEmpty() ? 0 : model.records.lastKey() + 1);
    }

    Optional<RuleViolation> findUnfinished() {
        List<RuleViolation> missing = new ArrayList<>();
        runningProducers.forEach(name -> missing.add(stall(name + " cannot end its transaction")));
        stagedByApplication.forEach((application, staged) -> {
            if (lookedUpCounts.getOrDefault(application, 0) < staged.size()) {
                missing.add(stall("the consumer offset of " + application + " stays unstable"));
            }
        });
        queues.forEach((queue, model) -> {
            Collection<SentRecord> retained = retainedRecords(model);
            model.readers.forEach((name, reader) -> {
                if (reader.position < endOffset(queue)) {
                    missing.add(
                            stall(name + " stays at " + reader.position + " of " + endOffset(queue) + " in " + queue));
                }
                retained.stream()
                        .filter(record -> record.offset < reader.position)
                        .filter(record -> !reader.receivedOffsets.contains(record.offset))
                        .forEach(record -> missing.add(new RuleViolation(
                                Rule.TXN_COMPLETE, record.transaction.application, name + " misses " + record.name)));
            });
        });
        return missing.stream().findFirst();
    }

    private static RuleViolation stall(String text) {
        return new RuleViolation(Rule.TXN_PROGRESS, "", text);
    }

    /** Returns the committed records that compaction may not remove. */
    private static Collection<SentRecord> retainedRecords(QueueModel model) {
        Map<String, SentRecord> newest = new TreeMap<>();
        model.records.values().stream()
                .filter(SentRecord::isCommitted)
                .forEach(record -> newest.put(model.isCompacted ? record.key : record.name, record));
        return newest.values();
    }
}
