package io.argosy.broker.simulation.checker;

import io.argosy.broker.state.topic.TopicLimits;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a model of every queue of the compacted topics, and checks what replicas and clients read against it. It does not see the
 * passes. A message counts as removed once any reader has missed it, and the model must then justify the removal.
 */
public final class CompactionChecker {

    /**
     * A message as its producer sends it.
     *
     * @param value null for a tombstone
     */
    public record Write(String name, String key, @Nullable String value) {

        @Override
        public String toString() {
            return name + " (" + key + "=" + value + ")";
        }
    }

    public record Queue(String topic, int id) {

        @Override
        public String toString() {
            return topic + "/" + id;
        }
    }

    /** @param content one of the forms that {@link #onStored} has received */
    public record Copy(long offset, Object content) {}

    private record Policy(long minLagMillis, long deleteRetentionMillis) {}

    private record Send(Write write, String tag, long millis) {}

    /** A reader has missed a message, so no state from the log index on may have it. */
    private record Removal(String reader, long logIndex, Rule ruleIfPresent) {}

    private static final class Message {
        final long offset;
        final Send send;
        final List<Object> forms;
        final Set<String> receivingGroups = new HashSet<>();

        // The neighbors with the same key.
        @Nullable
        Message previous;

        @Nullable
        Message next;

        @Nullable
        Removal removal;

        /** The last time at which the newest committed state had the message. */
        long seenMillis;

        Message(long offset, Send send, List<Object> forms) {
            this.offset = offset;
            this.send = send;
            this.forms = forms;
        }

        boolean isTombstone() {
            return send.write.value == null;
        }
    }

    private static final class QueueModel {
        final List<Message> messages = new ArrayList<>();
        final Map<String, Message> newestByKey = new HashMap<>();

        /** The offset that each client has reached. */
        final Map<String, Long> positions = new TreeMap<>();

        List<Message> between(long from, long to) {
            return messages.subList((int) Math.min(from, messages.size()), (int) Math.min(to, messages.size()));
        }
    }

    private final LongSupplier now;
    private final RetentionChecker retention;
    private final Map<String, Policy> policies = new HashMap<>();
    private final Map<String, Send> sends = new HashMap<>();
    private final Map<String, Predicate<String>> tagFiltersByGroup = new HashMap<>();
    private final Map<Queue, QueueModel> queues = new LinkedHashMap<>();

    // The errors of the leaders' clocks.
    private long clockAheadMillisMin;
    private long clockAheadMillisMax;

    CompactionChecker(LongSupplier now, RetentionChecker retention) {
        this.now = now;
        this.retention = retention;
    }

    public void addTopic(String topic, long minLagMillis, long deleteRetentionMillis) {
        policies.put(topic, new Policy(minLagMillis, deleteRetentionMillis));
        retention.markAsFloodTopic(topic);
        retention.setRetention(topic, TopicLimits.RETENTION_FOREVER, Long.MAX_VALUE);
    }

    public boolean isCompacted(String topic) {
        return policies.containsKey(topic);
    }

    void onLeaderClockRead(long aheadMillis) {
        clockAheadMillisMin = Math.min(clockAheadMillisMin, aheadMillis);
        clockAheadMillisMax = Math.max(clockAheadMillisMax, aheadMillis);
    }

    private QueueModel model(Queue queue) {
        return queues.computeIfAbsent(queue, any -> new QueueModel());
    }

    public long endOffset(Queue queue) {
        return model(queue).messages.size();
    }

    // ---- producers

    /** Each message is sent once. */
    public void onSent(Write write, String tag) {
        sends.put(write.name, new Send(write, tag, now.getAsLong()));
    }

    /** @param forms what the different kinds of readers must get from now on */
    public void onStored(Queue queue, long offset, Write write, List<Object> forms) {
        Send send = sends.remove(write.name);
        QueueModel model = model(queue);
        if (send == null || !send.write.equals(write) || offset != model.messages.size()) {
            throw new RuleViolation(
                    Rule.ONCE,
                    write.name,
                    write + " is stored in " + queue + " at " + offset + ", but sent as " + send);
        }
        var message = new Message(offset, send, forms);
        model.messages.add(message);
        Message previous = model.newestByKey.put(write.key, message);
        if (previous != null) {
            previous.next = message;
            message.previous = previous;
        }
    }

    public void onAcknowledged(Write write) {
        if (sends.containsKey(write.name)) {
            throw new RuleViolation(Rule.DURABLE, write.name, write + " is acknowledged, but in no queue");
        }
    }

    // ---- replicas

    /**
     * A replica has read the offsets [from, to).
     *
     * @param isCurrent whether the replica has applied all committed entries
     */
    public void onReplicaRead(
            String replica, long appliedIndex, boolean isCurrent, Queue queue, long from, long to, List<Copy> copies) {
        String reader = "replica " + replica;
        Map<String, Message> table = new HashMap<>();
        for (Copy copy : copies) {
            Message message = requireUnchanged(reader, queue, copy);
            Removal removal = message.removal;
            if (removal != null && removal.logIndex <= appliedIndex) {
                throw violation(
                        removal.ruleIfPresent,
                        queue,
                        message,
                        "is on " + reader + " at entry " + appliedIndex + ", although " + removal.reader
                                + " has missed it by entry " + removal.logIndex);
            }
            message.seenMillis = isCurrent ? now.getAsLong() : message.seenMillis;
            table.put(message.send.write.key, message);
        }
        var removal = new Removal(reader, appliedIndex, Rule.REVIVED);
        for (Message missing : missingMessages(queue, from, to, copies)) {
            Message last = table.get(missing.send.write.key);
            boolean isNewest = missing.next == null || missing.next.offset >= to;
            if (isNewest && missing.isTombstone() && last != null && !last.isTombstone()) {
                throw violation(
                        Rule.REVIVED,
                        queue,
                        last,
                        "is the last value on " + reader + ", which lacks the tombstone at " + missing.offset);
            }
            onMissed(queue, missing, removal);
        }
    }

    private Message requireUnchanged(String reader, Queue queue, Copy copy) {
        List<Message> found = model(queue).between(copy.offset, copy.offset + 1);
        if (found.isEmpty() || !found.get(0).forms.contains(copy.content)) {
            throw new RuleViolation(
                    Rule.READABLE,
                    "",
                    reader + " reads " + copy + " from " + queue + ", which has "
                            + found.stream().map(message -> message.forms).toList());
        }
        return found.get(0);
    }

    private List<Message> missingMessages(Queue queue, long from, long to, List<Copy> copies) {
        List<Message> missing = new ArrayList<>();
        long next = from;
        for (Copy copy : copies) {
            if (copy.offset < next || copy.offset >= to) {
                throw new RuleViolation(
                        Rule.PULLED, "", "a read of " + queue + " from " + from + " to " + to + " returns " + copies);
            }
            missing.addAll(model(queue).between(next, copy.offset));
            next = copy.offset + 1;
        }
        missing.addAll(model(queue).between(next, Math.max(next, to)));
        return missing;
    }

    private void onMissed(Queue queue, Message message, Removal removal) {
        if (message.removal != null && message.removal.logIndex <= removal.logIndex) {
            return;
        }
        message.removal = removal;
        Policy policy = policies.getOrDefault(queue.topic, new Policy(0, 0));
        String missed = "is missed by " + removal.reader;
        if (message.next == null && !message.isTombstone()) {
            throw violation(Rule.COMPACTED, queue, message, missed + ", although it is the newest value");
        }
        if (ageMillisMax(message.send.millis) < policy.minLagMillis) {
            throw violation(Rule.COMPACTED, queue, message, missed + " within the minimum lag of " + policy);
        }
        if (message.next == null) {
            // A reader that has just read an older value needs the whole time to reach the tombstone.
            long sinceMillis = message.send.millis;
            for (Message older = message.previous; older != null; older = older.previous) {
                sinceMillis = Math.max(sinceMillis, older.seenMillis);
            }
            if (ageMillisMax(sinceMillis) < policy.deleteRetentionMillis) {
                throw violation(
                        Rule.TOMBSTONE_KEPT,
                        queue,
                        message,
                        missed + ", although it was sent or had an older value at " + sinceMillis + " ms; " + policy);
            }
        }
    }

    /** Returns the longest time that a leader can have measured since then. */
    private long ageMillisMax(long sinceMillis) {
        return now.getAsLong() - sinceMillis + clockAheadMillisMax - clockAheadMillisMin + 1;
    }

    // ---- clients

    /** The reader must reach the end of the queue from offset 0. */
    public void onReaderStarted(String reader, Queue queue) {
        model(queue).positions.put(reader, 0L);
    }

    /**
     * A client that reads by offset has received a response, and continues at {@code next}.
     *
     * @param lastIndex the last committed log index
     */
    public void onPulled(String reader, long lastIndex, Queue queue, long from, long next, List<Copy> copies) {
        copies.forEach(copy -> requireUnchanged(reader, queue, copy));
        missingMessages(queue, from, next, copies).forEach(message -> onSkipped(reader, lastIndex, queue, message));
        model(queue).positions.put(reader, next);
    }

    private void onSkipped(String reader, long lastIndex, Queue queue, Message message) {
        if (!retention.isDeletionRequested(queue.topic, queue.id, message.offset)) {
            onMissed(queue, message, new Removal(reader, lastIndex, Rule.READABLE));
        }
    }

    public void addGroup(String group, Predicate<String> tagFilter) {
        tagFiltersByGroup.put(group, tagFilter);
    }

    /** @param inOrder whether the key is the message group, so that the key's earlier messages count as passed */
    public void onDelivered(String group, long lastIndex, Queue queue, Copy copy, boolean inOrder) {
        Message message = requireUnchanged(group, queue, copy);
        if (!wants(group, message)) {
            throw violation(Rule.FILTERED, queue, message, "is delivered to " + group);
        }
        message.receivingGroups.add(group);
        for (Message older = message.previous; inOrder && older != null; older = older.previous) {
            onPassed(group, lastIndex, queue, older);
        }
    }

    /** The consumer group has no unacknowledged message below the offset. */
    public void onCommitted(String group, long lastIndex, Queue queue, long offset) {
        QueueModel model = model(queue);
        long before = model.positions.getOrDefault(group, 0L);
        if (offset > before) {
            model.between(before, offset).forEach(message -> onPassed(group, lastIndex, queue, message));
            model.positions.put(group, offset);
        }
    }

    private void onPassed(String group, long lastIndex, Queue queue, Message message) {
        if (wants(group, message) && !message.receivingGroups.contains(group)) {
            onSkipped(group, lastIndex, queue, message);
        }
    }

    private boolean wants(String group, Message message) {
        return tagFiltersByGroup.getOrDefault(group, any -> true).test(message.send.tag);
    }

    // ---- the end

    /** Returns what must still happen once the topics are quiet. A queue keeps its last message, even a tombstone. */
    Optional<RuleViolation> findUnfinished() {
        for (Map.Entry<Queue, QueueModel> entry : queues.entrySet()) {
            Queue queue = entry.getKey();
            QueueModel model = entry.getValue();
            int end = model.messages.size();
            for (Map.Entry<String, Long> client : model.positions.entrySet()) {
                if (client.getValue() < end) {
                    return Optional.of(new RuleViolation(
                            Rule.GAP_PASSED,
                            "",
                            client.getKey() + " stays at " + client.getValue() + " of " + end + " in " + queue));
                }
            }
            for (Message message : model.between(0, Math.max(0, end - 1))) {
                if (message.removal == null
                        && (message.next != null || message.isTombstone())
                        && !retention.isDeletionRequested(queue.topic, queue.id, message.offset)) {
                    return Optional.of(violation(Rule.COMPACTION_ENDS, queue, message, "is never removed"));
                }
            }
        }
        return Optional.empty();
    }

    private static RuleViolation violation(Rule rule, Queue queue, Message message, String what) {
        return new RuleViolation(
                rule,
                message.send.write.name,
                message.send.write + ", sent at " + message.send.millis + " ms and stored in " + queue + " at "
                        + message.offset + ", " + what);
    }
}
