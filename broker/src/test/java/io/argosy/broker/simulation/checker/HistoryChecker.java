package io.argosy.broker.simulation.checker;

import io.argosy.broker.simulation.checker.SendChecker.SendRecord;
import io.argosy.wire.name.ResourceNames;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Records the events of clients and queues, and throws {@link RuleViolation} as soon as they violate a {@link Rule}.
 * Times are milliseconds since the start of the run, without clock skew.
 */
public final class HistoryChecker {

    private record TraceLine(long millis, String text, Set<String> mentionedIds) {}

    private final SendChecker sends = new SendChecker();
    private final ExpiryChecker expiry = new ExpiryChecker(() -> this.now);
    private final DeliveryChecker deliveryChecker = new DeliveryChecker(sends, expiry);
    private final ChosenIdChecker chosenIds = new ChosenIdChecker();
    private final KafkaChecker kafka = new KafkaChecker();
    private final KafkaTransactionChecker transactions = new KafkaTransactionChecker(this::addTraceLine, this::count);
    private Optional<PriorityChecker> priorities = Optional.empty();
    private final BackupChecker backup = new BackupChecker();
    private final RetentionChecker retention = new RetentionChecker(deliveryChecker);
    private final CompactionChecker compaction = new CompactionChecker(() -> this.now, retention);
    private final NeedModel needs = new NeedModel(() -> this.now);
    private final SpaceChecker space = new SpaceChecker(() -> this.now, needs, this::count);
    private final SilentLossChecker losses = new SilentLossChecker(() -> this.now, needs, space);
    private final Map<String, Long> counts = new TreeMap<>();
    private final DeletionChecker deletions = new DeletionChecker(sends, deliveryChecker, retention);
    private final List<TraceLine> trace = new ArrayList<>();
    private final Set<String> shortenedRetentionTopics = new HashSet<>();
    private final Map<String, Long> offsetsAfterGaps = new TreeMap<>();
    private long now;
    private long lastDeadLetterMillis;
    private long sendsMayBeRejectedUntilMillis = -1;

    /** Sets the time of the following events. */
    public HistoryChecker setCurrentTime(long millis) {
        now = millis;
        return this;
    }

    private void addTraceLine(String text, String... subjects) {
        trace.add(new TraceLine(now, text, Set.of(subjects)));
    }

    /** Records an event of the broker group or its network, which appears in every trace. */
    public void recordEvent(String text) {
        addTraceLine(text);
    }

    /** Counts an event that shows what the history has exercised. */
    public void count(String event) {
        counts.merge(event, 1L, Long::sum);
    }

    public Map<String, Long> counts() {
        return counts;
    }

    // ---- topics and groups

    public void addTopic(String name, boolean messagesInOrder) {
        if (messagesInOrder) {
            deliveryChecker.addFifoTopic(name);
        }
        addTraceLine("topic " + name + (messagesInOrder ? " (fifo)" : ""));
    }

    /** @param latest whether the consumer group starts at the latest offset */
    public void addGroup(String name, int attempts, boolean latest) {
        deliveryChecker.group(name, attempts, latest);
        addTraceLine("group " + name + ", " + attempts + " attempts" + (latest ? ", from latest" : ""));
    }

    /** The history must have one consumer group, which reads only this priority topic. */
    public void setPriorityLevels(String topic, int levels) {
        priorities = Optional.of(new PriorityChecker(sends, deliveryChecker, levels));
        addTraceLine(topic + " has " + levels + " priority levels");
    }

    public void enableBackoff(String group) {
        deliveryChecker.enableBackoff(group);
        addTraceLine("group " + group + " backs off if all messages fail");
    }

    // ---- producers

    /** Records the messages of one request. */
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
        if (!sent.isHalfMessage()) {
            expiry.onDeliveryRequested(sent);
        }
        addTraceLine(
                sent.producer() + " sends " + sent.id() + " to " + sent.topic()
                        + (sent.messageGroup().isEmpty() ? "" : " in message group " + sent.messageGroup())
                        + (sent.tag().isEmpty() ? "" : " with tag " + sent.tag())
                        + (sent.dueMillis() == 0 ? "" : " for " + formatSeconds(sent.dueMillis()))
                        + (sent.priority() < 0 ? "" : " with priority " + sent.priority())
                        + (sent.ttlMillis() == 0 ? "" : " with a time to live of " + formatSeconds(sent.ttlMillis()))
                        + (sent.isHalfMessage() ? " in a transaction" : ""),
                sent.id());
    }

    public void onStored(String id, long offset) {
        addTraceLine(id + " is acknowledged", id);
        sends.stored(id, offset);
    }

    public void onSendRejected(String id) {
        addTraceLine(id + " is rejected", id);
        sends.rejected(id);
    }

    /** An attempt to send has got the error TOO_MANY_REQUESTS. */
    public void onThrottled(String topic, String reason) {
        if (deliveryChecker.isFaultFree(now) && now > sendsMayBeRejectedUntilMillis) {
            retention.onSendRejected(now, topic, sends.pendingCount(topic), reason);
        }
    }

    public void onSendOutcomeUnknown(String id) {
        addTraceLine("the outcome of sending " + id + " is unknown", id);
    }

    /** Called when the first replica applies the message. */
    public void onEnqueued(String id, String topic, int queue, long offset) {
        if (deliveryChecker.onRedriven(id)) {
            sends.onRedriven(id);
        }
        addTraceLine(id + " is stored in " + topic + "/" + queue + " at " + offset, id);
        sends.onEnqueued(now, id, topic, queue, offset);
        SendRecord send = sends.recordOf(id);
        expiry.onEnqueued(send.sent);
        deliveryChecker.onEnqueued(send, send.position.orElseThrow());
    }

    public void onTransactionEndRequested(String id, boolean commit) {
        addTraceLine("its producer " + (commit ? "commits " : "rolls back ") + id, id);
        sends.onTransactionEndRequested(id, commit);
        if (commit) {
            expiry.onDeliveryRequested(sends.recordOf(id).sent);
        }
    }

    public void onTransactionEnded(String id, boolean commit, boolean granted) {
        addTraceLine(
                "the " + (commit ? "commit" : "rollback") + " of " + id + " is " + (granted ? "done" : "rejected"), id);
        sends.onTransactionEnded(now, id, commit, granted);
    }

    public void onRecallRequested(String id) {
        addTraceLine("its producer recalls " + id, id);
        sends.onRecallRequested(id);
    }

    public void onRecalled(String id, boolean granted) {
        addTraceLine(id + (granted ? " is recalled" : " was delivered already"), id);
        sends.onRecalled(now, id, granted);
    }

    /** Returns whether neither a commit nor a rollback was requested. */
    public boolean isTransactionOpen(String id) {
        return sends.recordOf(id).isTransactionOpen();
    }

    public void onChosenIdStored(ChosenIdChecker.Send send, long offset) {
        addTraceLine(send + " is stored at " + offset, send.id());
        chosenIds.onStored(now, send, offset);
    }

    public void onChosenIdAcknowledged(ChosenIdChecker.Send send, long offset) {
        addTraceLine(send + " is acknowledged at " + offset, send.id());
        chosenIds.onAcknowledged(send, offset);
    }

    // ---- consumers

    /** @param tags the subscribed tags by topic; an empty set matches all */
    public void onConsumerStarted(String reader, String group, Map<String, Set<String>> tags, String behavior) {
        deliveryChecker.onConsumerStarted(now, reader, group, tags);
        addTraceLine(reader + " starts in group " + group + ", " + behavior + ", subscribes to " + tags, reader);
    }

    /** The consumer is a push consumer, and the feature level accepts its late acknowledgements. */
    public void allowLateAcks(String reader) {
        deliveryChecker.mayAcknowledgeLate(reader);
    }

    /**
     * A leader sends messages to a consumer. The response may be lost.
     *
     * @param handles of the messages, by their ids
     * @param leaseMillis the documented time after which the messages are redelivered if the response is lost
     */
    public void onResponseSent(String reader, Map<String, String> handles, long leaseMillis) {
        deliveryChecker.onResponseSent(now, reader, handles, leaseMillis);
    }

    /** A receive request reaches a replica that acts as the leader. */
    public void onReceiveArrived(String reader) {
        priorities.ifPresent(checker -> checker.onReceiveArrived(now, reader));
    }

    /** @param resent whether the request is a retry, which may get the messages of its lost response again */
    public void onReceiveAnswered(String reader, long arrivalMillis, List<String> ids, boolean resent) {
        long leasedMillis = deliveryChecker.isFaultFree(now)
                ? now - DeliveryChecker.HEALTHY_RESPONSE_DELAY_MILLIS_MAX
                : arrivalMillis;
        ids.forEach(id -> expiry.onLeased(reader, sends.recordOf(id), leasedMillis));
        priorities.ifPresent(checker -> checker.onReceiveAnswered(now, reader, arrivalMillis, ids, resent));
    }

    /** A replica sends a message, although another leader had replaced it when the request arrived. */
    public void onSentByDeposedLeader(String reader, String id) {
        throw new RuleViolation(Rule.DEPOSED, id, "a deposed leader sends " + id + " to " + reader);
    }

    /** The network or a relay drops a response with these messages, and the connection stays open. */
    public void onResponseDropped(String reader, Set<String> ids) {
        ids.forEach(id -> addTraceLine("the response with " + id + " to " + reader + " is dropped", id));
    }

    /** A poll has ended without an error. Call it before {@link #onDelivered}. */
    public void onPolled(String reader, String topic, long askedMillis, long arrivedMillis) {
        deliveryChecker.onPolled(reader, topic, askedMillis, arrivedMillis);
    }

    /** A fault or an operator may keep the leader from serving consumers for this long. */
    public void allowConsumerDelay(long millis) {
        deliveryChecker.allowDeliveryDelayUntil(now + millis);
    }

    /** A replica downloads an offloaded file. That may delay deliveries for this long, but excuses nothing else. */
    public void allowDownloadDelay(long millis) {
        deliveryChecker.allowDownloadDelayUntil(now + millis);
    }

    /** Messages cannot leave the log for this long, so it may fill. */
    public void allowRejectedSends(long millis) {
        sendsMayBeRejectedUntilMillis = Math.max(sendsMayBeRejectedUntilMillis, now + millis);
    }

    public void onPollStarted(String reader, String topic) {
        deliveryChecker.onPollStarted(now, reader, topic);
    }

    /** After its first response, even an empty one, a consumer must miss no message. */
    public void onFirstPollResponse(String reader, String topic) {
        deliveryChecker.onFirstPollResponse(now, reader, topic);
    }

    /** A response with the message has arrived. A paused consumer processes it when it resumes. */
    public void onMessageArrived(String reader, String id) {
        deliveryChecker.onMessageArrived(reader, id);
    }

    /**
     * A consumer processes one response.
     *
     * @param arrivedMillis when the response arrived; earlier than now if the consumer was paused
     * @param handles of the messages, by their ids, in their order
     * @param untilMillis the end of the leases, unless the consumer exits or nacks the messages
     */
    public void onDelivered(String reader, long arrivedMillis, Map<String, String> handles, long untilMillis) {
        List<String> subjects = new ArrayList<>(handles.keySet());
        subjects.add(reader);
        trace.add(new TraceLine(now, reader + " gets " + String.join(" ", handles.keySet()), Set.copyOf(subjects)));
        deliveryChecker.onDelivered(now, arrivedMillis, reader, handles, untilMillis);
    }

    public void checkDeliveryAttempt(String reader, String id, int attempt) {
        deliveryChecker.onDeliveryAttempt(now, reader, id, attempt);
    }

    /** The response arrived so close to the consumer's deadline that the broker cannot know whether it did. */
    public void onLateResponse(String reader, String id, String handle) {
        deliveryChecker.onLateResponse(reader, id, handle);
    }

    /** The broker has confirmed a renewal, so the lease lasts at least until the given time. */
    public void onLeaseRenewed(String reader, String id, String handle, long untilMillis) {
        addTraceLine(reader + " has renewed " + id + " until " + formatSeconds(untilMillis), reader, id);
        deliveryChecker.renewed(reader, id, handle, untilMillis);
    }

    /** The broker has responded to a renewal that the lease has ended. */
    public void onLeaseExpired(String reader, String id, String handle) {
        addTraceLine(reader + " is told that its lease of " + id + " has ended", reader, id);
        deliveryChecker.onLeaseEnded(now, reader, id, handle);
    }

    /** The output of an atomic send that acknowledges the message is stored. */
    public void onAtomicSendOutputStored(String group, String id) {
        addTraceLine("an output of " + id + " by " + group + " is stored", id);
        deliveryChecker.onAtomicSendOutputStored(group, id);
    }

    /** An atomic send is rejected, because the consumer has lost the lease of its input. */
    public void onAtomicSendRejected(String reader, String id, String handle) {
        addTraceLine("the atomic send of " + reader + " for " + id + " is rejected", reader, id);
        deliveryChecker.onAtomicSendRejected(now, reader, id, handle);
    }

    public void onNack(String reader, String id, String handle) {
        addTraceLine(reader + " nacks " + id, reader, id);
        deliveryChecker.onNack(now, reader, id, handle);
    }

    /** The consumer keeps the message and retries locally. */
    public void onConsumeFailed(String reader, String id) {
        addTraceLine(reader + " fails with " + id, reader, id);
        deliveryChecker.onConsumeFailed(reader, id);
    }

    public void onDeadLetterRequested(String reader, String id) {
        addTraceLine(reader + " gives up " + id, reader, id);
        deliveryChecker.onDeadLetterRequested(reader, id);
    }

    public void onAckSent(String reader, String id, String handle) {
        addTraceLine(reader + " acknowledges " + id, reader, id);
        deletions.markPossiblyAcked(deliveryChecker.groupOf(reader), id);
        deliveryChecker.onAckSent(now, reader, id, handle);
    }

    /** @param counts false if the broker responds that the consumer has lost the lease */
    public void onAcked(String reader, String id, String handle, boolean counts) {
        addTraceLine(
                "the acknowledgement of " + id + " by " + reader + (counts ? " is done" : " is too late"), reader, id);
        deliveryChecker.onAcked(now, reader, id, handle, counts);
    }

    /** @param graceful whether the consumer shut down cleanly, so that no message can have crashed it */
    public void onConsumerEnded(String reader, boolean graceful) {
        addTraceLine(reader + (graceful ? " leaves" : " dies"), reader);
        deliveryChecker.onConsumerEnded(now, reader, graceful);
    }

    /** A replica has failed. If it was the leader, its last responses and its unreplicated state are lost. */
    public void onLeaderPossiblyLost() {
        deliveryChecker.onLeaderLost(now);
    }

    /** The next leader will not know the decisions that are made during the stall. */
    public void onLogStalled(long millis) {
        addTraceLine("the leader's log accepts no entries for " + millis + " ms");
        deliveryChecker.onLogStalled(now, millis);
    }

    /** A paused replica resumes, and sends the responses that were in flight. */
    public void onReplicaResumed() {
        deliveryChecker.onReplicaResumed(now);
    }

    /** The replicated time never decreases, so a proposal with a future time has lasting effects. */
    public void onProposal(long clockAheadMillis) {
        compaction.onLeaderClockRead(clockAheadMillis);
        if (clockAheadMillis > SendChecker.CLOCK_SKEW_MILLIS) {
            throw new RuleViolation(
                    Rule.NOT_EARLY, "clock", "a leader proposes with a time that is " + clockAheadMillis + " ms ahead");
        }
    }

    public void onDisconnected(String reader) {
        addTraceLine(reader + " loses its connection", reader);
        deliveryChecker.onDisconnected(now, reader);
    }

    /** Responses to the client have this additional latency, possibly until it exits. */
    public void onResponsesDelayed(String client, long millis) {
        deliveryChecker.onResponsesDelayed(client, millis);
    }

    /** Returns the time of the last dead-letter message or lease expiry that a history must wait for; 0 if none. */
    public long lastDeadLetterOrExpiryMillis() {
        return Math.max(lastDeadLetterMillis, deliveryChecker.lastAwaitedLeaseExpiryMillis());
    }

    /** @param expired it was about to be deleted */
    public void onDeadLettered(String group, String id, boolean expired) {
        addTraceLine(id + " is a dead letter of " + group + (expired ? ", because it is about to be deleted" : ""), id);
        lastDeadLetterMillis = now;
        retention.onDeadLettered(sends.recordOf(id).sent.topic(), ResourceNames.DEAD_LETTER_PREFIX + group);
        deletions.markPossiblyAcked(group, id);
        if (expired) {
            sends.recordOf(id).position.ifPresent(at -> retention.onExpired(now, at.topic(), at.queue(), at.offset()));
        }
        deliveryChecker.onDeadLettered(now, group, id, expired);
    }

    public void onDeadLetteredByTtl(String group, String id) {
        addTraceLine(id + " is a dead letter of " + group + ", because its time to live has ended", id);
        expiry.onDeadLettered(group, sends.recordOf(id).sent, deliveryChecker.isSurelyInFlight(now, group, id));
        deletions.markPossiblyAcked(group, id);
        deliveryChecker.onDeadLettered(now, group, id, true);
    }

    // ---- operators

    /** The consumer group must read only one topic, and be its only reader. */
    public void onRedrive(String group) {
        addTraceLine("an operator redrives the dead-letter queue of " + group);
        deliveryChecker.onRedriveRequested(group);
    }

    public void onSeekStarted(String group, String topic) {
        addTraceLine("an operator resets the offsets of " + group + " in " + topic);
        deliveryChecker.onSeekStarted(now, group, topic);
    }

    public void onSeekApplied(String group, String topic, Map<Integer, Long> offsets) {
        addTraceLine(group + " continues in " + topic + " at " + offsets);
        deliveryChecker.onSeekApplied(now, group, topic, offsets);
    }

    /** A consumer reads the topic by offset, and never commits one. */
    public void onPullStarted(String reader, String topic) {
        addTraceLine(reader + " begins to pull from " + topic);
        deliveryChecker.onPullStarted(topic);
    }

    /** A pull consumer has received these messages between two offsets. */
    public void onPulled(String reader, String topic, int queue, long from, List<String> ids, long next) {
        if (!ids.isEmpty()) {
            addTraceLine(reader + " pulls " + String.join(" ", ids) + " from " + topic + "/" + queue);
        }
        String queueName = topic + "/" + queue;
        long begin = Math.max(deliveryChecker.onTrimmed(queueName), offsetsAfterGaps.getOrDefault(queueName, 0L));
        sends.onPulled(reader, queueName, from, ids, next, begin);
    }

    public void onGroupPauseChanged(String group, boolean paused) {
        addTraceLine("an operator " + (paused ? "pauses " : "resumes ") + group);
        deliveryChecker.onGroupPauseChanged(now, group, paused);
    }

    /** The topic can be undeleted for a day. The leader's unreplicated state of the topic is lost. */
    public void onTopicDeleted(String topic) {
        addTraceLine("an operator deletes " + topic);
        retention.excludeTopicFromChecks(topic);
        deliveryChecker.onLeaderLost(now);
    }

    /** @param ends the end offsets by queue ID */
    public void onTopicUndeleted(String topic, Map<Integer, Long> ends) {
        addTraceLine(topic + " is back, and ends at " + ends);
        deliveryChecker.onLeaderLost(now);
        deliveryChecker.revokeLeases();
        for (SendRecord send : sends.allRecords()) {
            if (send.positionMatches(
                    at -> at.topic().equals(topic) && at.offset() >= ends.getOrDefault(at.queue(), 0L))) {
                throw new RuleViolation(
                        Rule.UNDELETED, send.sent.id(), send.sent.id() + " has not come back with its topic");
            }
        }
    }

    /** The history must end within an hour. */
    public void onRetentionShortened(String topic) {
        addTraceLine("an operator shortens the retention of " + topic);
        shortenedRetentionTopics.add(topic);
        retention.excludeTopicFromChecks(topic);
    }

    /** Messages below the offset are deleted. Those stored since {@code keptSinceMillis} must be retained. */
    public void onTrimmed(String topic, int queue, long offset, long keptSinceMillis) {
        addTraceLine(topic + "/" + queue + " begins at " + offset);
        deletions.onMessagesDeletedBelow(topic, queue, offset);
        Rule rule = shortenedRetentionTopics.contains(topic) ? Rule.SHORTENED : Rule.KEPT;
        boolean isRequested = retention.isDeletionRequested(topic, queue, offset - 1);
        deliveryChecker.onTrimmed(topic + "/" + queue, offset, isRequested ? Long.MAX_VALUE : keptSinceMillis, rule);
        retention.onDeleted(now, topic, queue, offset);
    }

    /** Acknowledged messages below the offset are deleted, although an unfinished one precedes them. */
    public void onAcknowledgedDeleted(String topic, int queue, long offset) {
        addTraceLine(topic + "/" + queue + " loses its acknowledged messages below " + offset);
        offsetsAfterGaps.merge(topic + "/" + queue, offset, Math::max);
        for (String id : retention.onAcknowledgedDeleted(now, topic, queue, offset)) {
            if (sends.contains(id)) {
                sends.recordOf(id).mayBeRemoved = true;
            }
        }
    }

    /** The replicas that have applied the whole log report how many messages were deleted unread. */
    public void onDeletionCountsReported(String topic, List<DeletionChecker.Counts> ofReplicas) {
        deletions.checkDeletionCounts(now, topic, ofReplicas);
    }

    /** @param copies the number of replicas on which the file would survive a loss of power */
    public void onHistoryFileCommitted(String file, long copies, int replicas) {
        if (copies <= replicas / 2) {
            throw new RuleViolation(
                    Rule.FILE_MAJORITY,
                    "",
                    file + " is committed while " + copies + " of " + replicas + " replicas have it");
        }
    }

    /** The offloaded file is being committed, or is live. */
    public void checkStored(String file, boolean isInStore) {
        if (!isInStore) {
            throw new RuleViolation(Rule.FILE_STORED, "", "the store lacks the offloaded file " + file);
        }
    }

    // ---- the end

    /** Returns the violation for a file that stays local although offloading is on, or the reverse. */
    public static RuleViolation unconvertedFile(String file) {
        return new RuleViolation(Rule.FILES_CONVERGE, "", file + " is not converted after offloading was switched");
    }

    /** Returns a violation unless the files on a replica's disk are the live ones. Both lists are sorted. */
    public static Optional<RuleViolation> compareHistoryFiles(String replica, List<String> onDisk, List<String> live) {
        return onDisk.equals(live)
                ? Optional.empty()
                : Optional.of(new RuleViolation(
                        Rule.FILES_CONVERGE,
                        "",
                        "replica " + replica + " has the files " + onDisk + " instead of " + live));
    }

    /** Returns an event that is still missing, assuming that all faults are over and all clients are running. */
    public Optional<RuleViolation> livenessViolation() {
        try {
            sends.checkFinalState();
            kafka.checkFinalState();
        } catch (RuleViolation unfinished) {
            return Optional.of(unfinished);
        }
        return deliveryChecker
                .findUndelivered(now)
                .or(compaction::findUnfinished)
                .or(space::findUnfinished)
                .or(losses::findUnfinished)
                .or(transactions::findUnfinished);
    }

    /** Returns the events of the affected message, of its consumers and of the broker group. */
    public String formatHistory(RuleViolation broken) {
        Set<String> subjects = new HashSet<>(Set.of(broken.messageId()));
        subjects.addAll(deliveryChecker.affectedConsumers(broken.messageId(), String.valueOf(broken.getMessage())));
        StringBuilder text = new StringBuilder("BROKEN  \"" + broken.rule().guaranteeText() + "\" (docs/"
                + broken.rule().documentationSection() + "): " + broken.getMessage() + "\n");
        for (TraceLine line : trace) {
            if (Boolean.getBoolean("sim.wholeStory")
                    || subjects.containsAll(line.mentionedIds)
                    || line.mentionedIds.contains(broken.messageId())) {
                text.append(String.format(java.util.Locale.ROOT, "%9.3f  %s%n", line.millis / 1000.0, line.text));
            }
        }
        return text.toString();
    }

    private static String formatSeconds(long millis) {
        return millis / 1000 + " s";
    }

    public RetentionChecker retention() {
        return retention;
    }

    public CompactionChecker compaction() {
        return compaction;
    }

    public NeedModel needs() {
        return needs;
    }

    public SilentLossChecker losses() {
        return losses;
    }

    public SpaceChecker space() {
        return space;
    }

    public ExpiryChecker expiry() {
        return expiry;
    }

    public KafkaChecker kafka() {
        return kafka;
    }

    public KafkaTransactionChecker transactions() {
        return transactions;
    }

    public BackupChecker backup() {
        return backup;
    }
}
