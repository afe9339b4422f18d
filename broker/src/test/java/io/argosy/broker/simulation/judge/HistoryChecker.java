package io.argosy.broker.simulation.judge;

import io.argosy.broker.simulation.judge.SendChecker.Position;
import io.argosy.broker.simulation.judge.SendChecker.SendRecord;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Hears what clients do and see, and where messages stand; throws {@link RuleViolation} as soon as that breaks a {@link Rule}.
 * All times are the true ones, in milliseconds since the run began. It also keeps the story, to be told if a rule is
 * broken.
 */
public final class HistoryChecker {

    /** A line of the story. */
    private record Line(long millis, String text, Set<String> subjects) {}

    private final SendChecker sends = new SendChecker();
    private final DeliveryChecker deliveries = new DeliveryChecker(sends);
    private final BackupChecker backup = new BackupChecker();
    private final ReserveChecker reserves = new ReserveChecker(deliveries);
    private final DeletionChecker deletions = new DeletionChecker(sends, deliveries);
    private final List<Line> trace = new ArrayList<>();
    private final Set<String> shortenedRetentionTopics = new HashSet<>();
    private long now;
    private long lastDeadLetterMillis;

    /** The time of all that follows. */
    public HistoryChecker atTime(long millis) {
        now = millis;
        return this;
    }

    private void record(String text, String... subjects) {
        trace.add(new Line(now, text, Set.of(subjects)));
    }

    /** Something that happened to the group or its network: part of every story. */
    public void recordEvent(String text) {
        record(text);
    }

    // ---- topics and groups

    public void topic(String name, boolean messagesInOrder) {
        if (messagesInOrder) {
            deliveries.addFifoTopic(name);
        }
        record("topic " + name + (messagesInOrder ? " (fifo)" : ""));
    }

    /** @param latest it begins with what comes after its first consumer */
    public void group(String name, int attempts, boolean latest) {
        deliveries.group(name, attempts, latest);
        record("group " + name + ", " + attempts + " attempts" + (latest ? ", from latest" : ""));
    }

    public void waitsIfAllFail(String group) {
        deliveries.waitsIfAllFail(group);
        record("group " + group + " waits if everything fails");
    }

    // ---- producers

    /** In one request. */
    public void sends(List<SentMessage> together) {
        for (int i = 0; i < together.size(); i++) {
            sends(together.get(i));
            if (i > 0) {
                sends.recordRequestOrder(
                        together.get(i).id(), together.get(i - 1).id());
            }
        }
    }

    public void sends(SentMessage sent) {
        sends.onSent(sent);
        record(
                sent.producer() + " sends " + sent.id() + " to " + sent.topic()
                        + (sent.messageGroup().isEmpty() ? "" : " in message group " + sent.messageGroup())
                        + (sent.tag().isEmpty() ? "" : " with tag " + sent.tag())
                        + (sent.dueMillis() == 0 ? "" : " for " + seconds(sent.dueMillis()))
                        + (sent.half() ? " in a transaction" : ""),
                sent.id());
    }

    public void onStored(String id, long offset) {
        record(id + " is acknowledged", id);
        sends.stored(id, offset);
    }

    public void onRejected(String id) {
        record(id + " is refused", id);
        sends.rejected(id);
    }

    /** An attempt to send has got the error TOO_MANY_REQUESTS. */
    public void onThrottled(String topic, String reason) {
        if (deliveries.isFaultFree(now)) {
            reserves.onRejected(now, topic, sends.pendingCount(topic), reason);
        }
    }

    public void onSendOutcomeUnknown(String id) {
        record("its producer does not know what became of " + id, id);
    }

    /** The first replica that applies it says where it stands. */
    public void onEnqueued(String id, String topic, int queue, long offset) {
        if (deliveries.onRedriven(id)) {
            sends.onRedriven(id);
        }
        record(id + " stands in " + topic + "/" + queue + " at " + offset, id);
        sends.onEnqueued(now, id, topic, queue, offset);
        SendRecord fate = sends.recordOf(id);
        deliveries.onEnqueued(fate, fate.position.orElseThrow());
    }

    public void onEndRequested(String id, boolean commit) {
        record("its producer " + (commit ? "commits " : "rolls back ") + id, id);
        sends.onEndRequested(id, commit);
    }

    public void onTransactionEnded(String id, boolean commit, boolean granted) {
        record("the " + (commit ? "commit" : "rollback") + " of " + id + " is " + (granted ? "done" : "refused"), id);
        sends.onTransactionEnded(now, id, commit, granted);
    }

    public void onRecallRequested(String id) {
        record("its producer recalls " + id, id);
        sends.onRecallRequested(id);
    }

    public void onRecalled(String id, boolean granted) {
        record(id + (granted ? " is recalled" : " was delivered already"), id);
        sends.onRecalled(now, id, granted);
    }

    /** No end of its transaction was asked for yet. */
    public boolean isTransactionOpen(String id) {
        return sends.recordOf(id).isTransactionOpen();
    }

    // ---- consumers

    /** @param wants by topic, the tags; none for all */
    public void onConsumerStarted(String reader, String group, Map<String, Set<String>> wants, String habits) {
        deliveries.onConsumerStarted(now, reader, group, wants);
        record(reader + " begins in group " + group + ", " + habits + ", wants " + wants, reader);
    }

    /** The consumer is a push consumer, and the feature level accepts its late acknowledgements. */
    public void mayAcknowledgeLate(String reader) {
        deliveries.mayAcknowledgeLate(reader);
    }

    /**
     * A leader sends messages to a consumer. The response may be lost.
     *
     * @param handles of the messages, by their ids
     * @param leaseMillis the documented time after which the messages are redelivered if the response is lost
     */
    public void onResponseSent(String reader, Map<String, String> handles, long leaseMillis) {
        deliveries.onResponseSent(now, reader, handles, leaseMillis);
    }

    /** The network or a relay drops a response with these messages, and the connection stays open. */
    public void onResponseDropped(String reader, Set<String> ids) {
        ids.forEach(id -> record("the response with " + id + " to " + reader + " is dropped", id));
    }

    /** A poll has ended without an error. Call it before {@link #onDelivered}. */
    public void onPolled(String reader, String topic, long askedMillis, long cameMillis) {
        deliveries.onPolled(reader, topic, askedMillis, cameMillis);
    }

    /** A fault or an operator may keep the leader from serving consumers for this long. */
    public void allowConsumerDelay(long millis) {
        deliveries.allowDelayUntil(now + millis);
    }

    public void onPollStarted(String reader, String topic) {
        deliveries.onPollStarted(now, reader, topic);
    }

    /** Its first answer that is none: from now on nothing is missed. */
    public void onFirstResponse(String reader, String topic) {
        deliveries.onFirstResponse(now, reader, topic);
    }

    /** An answer with the message is there; the program hears it now, or when it goes on. */
    public void onArrived(String reader, String id) {
        deliveries.onArrived(reader, id);
    }

    /**
     * One answer.
     *
     * @param cameMillis when it came: the program may have stood still
     * @param handles of the messages, by their ids, in their order
     * @param untilMillis no other consumer gets them before that, unless the consumer ends or gives them back
     */
    public void onDelivered(String reader, long cameMillis, Map<String, String> handles, long untilMillis) {
        List<String> subjects = new ArrayList<>(handles.keySet());
        subjects.add(reader);
        trace.add(new Line(now, reader + " gets " + String.join(" ", handles.keySet()), Set.copyOf(subjects)));
        deliveries.onDelivered(now, cameMillis, reader, handles, untilMillis);
    }

    /** A message says which attempt this is. */
    public void checkDeliveryAttempt(String reader, String id, int attempt) {
        deliveries.onDeliveryAttempt(now, reader, id, attempt);
    }

    /**
     * The answer came so shortly before the consumer would have stopped to wait that no server knows whether it did.
     */
    public void onLateResponse(String reader, String id, String handle) {
        deliveries.onLateResponse(reader, id, handle);
    }

    /** The broker has confirmed a renewal, so the lease lasts at least until the given time. */
    public void onRenewed(String reader, String id, String handle, long untilMillis) {
        record(reader + " has renewed " + id + " until " + seconds(untilMillis), reader, id);
        deliveries.renewed(reader, id, handle, untilMillis);
    }

    /** The broker has responded to a renewal that the lease has ended. */
    public void onLeaseExpired(String reader, String id, String handle) {
        record(reader + " is told that its lease of " + id + " has ended", reader, id);
        deliveries.onLeaseEnded(now, reader, id, handle);
    }

    /** The output of an atomic send that acknowledges the message is stored. */
    public void onOutputStored(String group, String id) {
        record("an output of " + id + " by " + group + " is stored", id);
        deliveries.onOutputStored(group, id);
    }

    /** An atomic send is rejected, because the consumer has lost the lease of its input. */
    public void onAtomicSendRejected(String reader, String id, String handle) {
        record("the atomic send of " + reader + " for " + id + " is rejected", reader, id);
        deliveries.atomicSendRejected(now, reader, id, handle);
    }

    public void onNack(String reader, String id, String handle) {
        record(reader + " refuses " + id, reader, id);
        deliveries.onNack(now, reader, id, handle);
    }

    /** It keeps the message and tries again by itself. */
    public void onFailure(String reader, String id) {
        record(reader + " fails with " + id, reader, id);
        deliveries.onFailure(reader, id);
    }

    /** It asks that the message becomes a dead letter. */
    public void onDeadLetterRequested(String reader, String id) {
        record(reader + " gives up " + id, reader, id);
        deliveries.onDeadLetterRequested(reader, id);
    }

    public void onAckSent(String reader, String id, String handle) {
        record(reader + " acknowledges " + id, reader, id);
        deletions.markPossiblyAcked(deliveries.groupOf(reader), id);
        deliveries.onAckSent(now, reader, id, handle);
    }

    /** @param counts false if the message is told to be somebody else's by now */
    public void onAcked(String reader, String id, String handle, boolean counts) {
        record(
                reader + " is told that its acknowledgement of " + id + (counts ? " is done" : " is too late"),
                reader,
                id);
        deliveries.onAcked(now, reader, id, handle, counts);
    }

    /** @param inGoodOrder it said goodbye: none of its messages ended it */
    public void onConsumerEnded(String reader, boolean inGoodOrder) {
        record(reader + (inGoodOrder ? " leaves" : " dies"), reader);
        deliveries.onConsumerEnded(now, reader, inGoodOrder);
    }

    /** A replica is lost, perhaps the leader, and with it the last answers and what it alone knew. */
    public void leaderMayBeLost() {
        deliveries.onLeaderLost(now);
    }

    /** What the leader decides meanwhile stays unknown to the next one. */
    public void onLogStalled(long millis) {
        record("the leader's log takes nothing for " + millis + " ms");
        deliveries.onLogStalled(now, millis);
    }

    /** A replica that stood still goes on, with answers that it had under way. */
    public void onReplicaResumed() {
        deliveries.onReplicaResumed(now);
    }

    public void onDisconnected(String reader) {
        record(reader + " loses its connection", reader);
        deliveries.onDisconnected(now, reader);
    }

    /** Answers take so much longer to the client, perhaps as long as it runs. */
    public void onResponsesDelayed(String client, long millis) {
        deliveries.onResponsesDelayed(client, millis);
    }

    /** Returns the time of the last dead-letter message or lease expiry that a history must wait for; 0 if none. */
    public long lastAwaitedMillis() {
        return Math.max(lastDeadLetterMillis, deliveries.lastAwaitedLeaseMillis());
    }

    /** @param expired it was about to be deleted */
    public void onDeadLettered(String group, String id, boolean expired) {
        record(id + " is a dead letter of " + group + (expired ? ", because it is about to be deleted" : ""), id);
        lastDeadLetterMillis = now;
        deletions.markPossiblyAcked(group, id);
        if (expired) {
            sends.recordOf(id).position.ifPresent(at -> reserves.onExpired(now, at.topic(), at.queue(), at.offset()));
        }
        deliveries.onDeadLettered(now, group, id, expired);
    }

    // ---- operators

    /** Its dead letters, to the only topic that it reads; no other group does. */
    public void onRedrive(String group) {
        record("an operator sends the dead letters of " + group + " back");
        deliveries.sendsBack(group);
    }

    public void onSeekStarted(String group, String topic) {
        record("an operator lets " + group + " go on elsewhere in " + topic);
        deliveries.onSeekStarted(now, group, topic);
    }

    public void onSeekApplied(String group, String topic, Map<Integer, Long> offsets) {
        record(group + " goes on in " + topic + " at " + offsets);
        deliveries.onSeekApplied(now, group, topic, offsets);
    }

    /** A consumer reads the topic by offset, and never commits one. */
    public void onPullStarted(String reader, String topic) {
        record(reader + " begins to pull from " + topic);
        deliveries.onPullStarted(topic);
    }

    /** A consumer that knows its place read the queue from one offset to another, and got these. */
    public void onPulled(String reader, String topic, int queue, long from, List<String> ids, long next) {
        if (!ids.isEmpty()) {
            record(reader + " pulls " + String.join(" ", ids) + " from " + topic + "/" + queue);
        }
        sends.onPulled(reader, topic + "/" + queue, from, ids, next, deliveries.trimmed(topic + "/" + queue));
    }

    public void onPaused(String group, boolean paused) {
        record("an operator " + (paused ? "pauses " : "resumes ") + group);
        deliveries.onPaused(now, group, paused);
    }

    /** For a day. What the leader alone knew of the topic is lost. */
    public void onTopicDeleted(String topic) {
        record("an operator deletes " + topic);
        reserves.exemptTopic(topic);
        deliveries.onLeaderLost(now);
    }

    /** @param ends of its queues */
    public void onUndeleted(String topic, Map<Integer, Long> ends) {
        record(topic + " is back, and ends at " + ends);
        deliveries.onLeaderLost(now);
        deliveries.revokeLeases();
        for (SendRecord fate : sends.allRecords()) {
            if (fate.position
                    .filter(at -> at.topic().equals(topic) && at.offset() >= ends.getOrDefault(at.queue(), 0L))
                    .isPresent()) {
                throw new RuleViolation(
                        Rule.UNDELETED, fate.sent.id(), fate.sent.id() + " has not come back with its topic");
            }
        }
    }

    /** Less than an hour before the history ends. */
    public void onRetentionShortened(String topic) {
        record("an operator shortens the retention of " + topic);
        shortenedRetentionTopics.add(topic);
        reserves.exemptTopic(topic);
    }

    /**
     * What is below the offset is deleted.
     *
     * @param keptSinceMillis what came later must still be there
     */
    public void onTrimmed(String topic, int queue, long offset, long keptSinceMillis) {
        record(topic + "/" + queue + " begins at " + offset);
        deletions.deleted(topic, queue, offset);
        deliveries.trimmed(
                new Position(topic, queue, offset, now).queueName(),
                offset,
                keptSinceMillis,
                shortenedRetentionTopics.contains(topic) ? Rule.SHORTENED : Rule.KEPT);
        reserves.deleted(now, topic, queue, offset);
    }

    /** The replicas that have applied the whole log report how many messages were deleted unread. */
    public void onDeletionCounts(String topic, List<DeletionChecker.Counts> ofReplicas) {
        deletions.checkCounts(now, topic, ofReplicas);
    }

    // ---- the end

    /** What must still happen, if faults are over and everybody is there; empty if that is all. */
    public Optional<RuleViolation> livenessViolation() {
        try {
            sends.checkFinalState();
        } catch (RuleViolation unfinished) {
            return Optional.of(unfinished);
        }
        return deliveries.findUndelivered(now);
    }

    /** What happened to the message and to those that had it, with all that happened to the group. */
    public String formatHistory(RuleViolation broken) {
        Set<String> subjects = new HashSet<>(Set.of(broken.messageId()));
        subjects.addAll(deliveries.affectedConsumers(broken.messageId(), String.valueOf(broken.getMessage())));
        StringBuilder text = new StringBuilder("BROKEN  \"" + broken.rule().statement() + "\" (docs/"
                + broken.rule().section() + "): " + broken.getMessage() + "\n");
        for (Line line : trace) {
            if (Boolean.getBoolean("sim.wholeStory")
                    || subjects.containsAll(line.subjects)
                    || line.subjects.contains(broken.messageId())) {
                text.append(String.format(java.util.Locale.ROOT, "%9.3f  %s%n", line.millis / 1000.0, line.text));
            }
        }
        return text.toString();
    }

    private static String seconds(long millis) {
        return millis / 1000 + " s";
    }

    public ReserveChecker reserves() {
        return reserves;
    }

    public BackupChecker backup() {
        return backup;
    }
}
