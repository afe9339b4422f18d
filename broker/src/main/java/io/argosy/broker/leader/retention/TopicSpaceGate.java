package io.argosy.broker.leader.retention;

import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.leader.publish.WriteGate;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.LogEntry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rejects sends to a topic whose undeletable messages fill its {@linkplain SendLimits limit}. It leaves all other decisions to the {@link LogSpaceGate}. A send only looks up the topic's last measurement, so any
 * thread may ask.
 *
 * <p>The applier thread measures a topic again as soon as the messages added since the last measurement could have filled
 * the limit. A topic therefore exceeds its limit only by the sends in flight, and a topic whose consumers keep up is
 * never rejected on the basis of an estimate. Every replica does this, and measures all such topics in each new term.
 * The applier thread opens no history file, so it estimates the positions of moved messages until {@link #recheckBlockedTopics} reads them.
 */
public final class TopicSpaceGate implements WriteGate {

    private static final Logger log = LoggerFactory.getLogger(TopicSpaceGate.class);

    /**
     * Every so many calls, {@link #recheckBlockedTopics} measures the topics that accept messages too. An offset reset or a new consumer
     * group can fill a reserve without any send.
     */
    static final int CHECKS_BETWEEN_FULL_TOPIC_SCANS = 10;

    /** Topics that grow together reduce each other's shares, so the shares follow in steps of this part of the pool. */
    private static final int SHARE_UPDATES_PER_POOL = 16;

    /** @param appendedBytes the value of {@link QueueIndex#appendedBytes} just before the measurement */
    private record Measurement(TopicBacklog backlog, long appendedBytes) {}

    private final FeatureLevel features;
    private final Supplier<StorageLimits> limits;
    private final TopicTable topics;
    private final QueueIndex queues;
    private final TopicBacklogs backlogs;
    private final LogSpaceGate logSpace;
    private final SendThrottle throttle;
    private final TombstoneMargins margins;
    private final BooleanSupplier leading;

    /** By topic ID. If two threads measure at once, either result is a valid basis for the next estimate. */
    private final Map<Integer, Measurement> measurements = new ConcurrentHashMap<>();

    private volatile SendLimits sendLimits;

    // Used only on the applier thread.
    private final Set<Integer> topicIdsWithNewMessages = new HashSet<>();
    private final Set<Integer> topicsGrownSinceShareUpdate = new HashSet<>();
    private long bytesSinceShareUpdate;
    private long appliedTerm;
    private long seenSettingsChanges;

    // Used only by the thread that calls check.
    private Set<String> loggedTopics = Set.of();
    private long checkCount;

    /** Creates the gate. Call it before the first entry is applied, and pass all applied entries to {@link #onApplied}. */
    public TopicSpaceGate(
            ReplicatedState state,
            TopicBacklogs backlogs,
            Supplier<StorageLimits> limits,
            LogSpaceGate logSpace,
            MonotonicScheduler timers,
            BooleanSupplier leading) {
        this.features = state.features();
        this.limits = limits;
        this.sendLimits = new SendLimits(limits.get(), List.of(), List.of());
        this.topics = state.topics();
        this.queues = state.queues();
        this.backlogs = backlogs;
        this.logSpace = logSpace;
        this.throttle = new SendThrottle(logSpace::allowedBytesPerSecond, logSpace.floods()::onRateExceeded, timers);
        this.margins = new TombstoneMargins(queues);
        this.leading = leading;
        queues.addAppendListener((topicId, queueId, stableOffset) -> topicIdsWithNewMessages.add(topicId));
        state.pending().onAdded(topicIdsWithNewMessages::add);
    }

    /** Dead letters and retries can count against the share of another topic. */
    private boolean isMeasured(TopicView topic) {
        return sendLimits.isLimited(topic) || OriginProtection.appliesTo(topic);
    }

    @Override
    public Optional<String> rejectionReason() {
        return logSpace.rejectionReason();
    }

    @Override
    public Optional<String> rejectionReason(TopicView topic) {
        SendLimits current = sendLimits;
        if (current.copies().isHolder(topic)) {
            return current.copyRejectionReason(topic, !current.copies().holdsUnpaid(topic))
                    .or(() -> ownRejectionReason(topic));
        }
        return ownRejectionReason(topic);
    }

    @Override
    public Optional<String> deadLetterRejectionReason(TopicView deadLetters, String originName) {
        SendLimits current = sendLimits;
        OriginProtection origins = backlogs.origins();
        Optional<TopicView> origin = topics.topic(originName);
        if (origins.protectsCopyOf(originName) || current.copies().isHolder(deadLetters)) {
            boolean isPaid = origin.isPresent() && origins.paysFor(origin.get(), deadLetters);
            return current.copyRejectionReason(deadLetters, isPaid).or(() -> ownRejectionReason(deadLetters));
        }
        return ownRejectionReason(deadLetters);
    }

    @Override
    public Optional<String> redriveRejectionReason(int deadLetterTopicId, TopicView destination) {
        SendLimits current = sendLimits;
        Optional<TopicView> deadLetters = topics.topic(deadLetterTopicId);
        boolean isProtected = current.isLimited(destination) || current.copies().isHolder(destination);
        if (deadLetters.isEmpty()
                || !isProtected
                || current.copyRejectionReason(destination, true).isEmpty()
                || !backlogs.origins().keepsRedrivenMessages(deadLetters.get())) {
            return Optional.empty();
        }
        return Optional.of("undeletable messages fill the storage, and a redrive would add to them, because "
                + deadLetters.get().name() + " keeps its messages forever or for another consumer group; let that"
                + " consumer group read them, or ask an operator to raise "
                + limits.get().setting().text());
    }

    private Optional<String> ownRejectionReason(TopicView topic) {
        Optional<WriteBlockedTopic> full = writeBlockOf(topic);
        return full.isPresent() ? full.map(WriteBlockedTopic::reason) : logSpace.rejectionReason(topic);
    }

    @Override
    public Optional<String> tombstoneRejectionReason(TopicView topic) {
        Optional<WriteBlockedTopic> block = writeBlockOf(topic);
        // The margin of a full topic may use the same space as dead letters.
        return block.isEmpty() || logSpace.isTooFullForDeadLettering()
                ? rejectionReason().or(() -> logSpace.rejectionReason(topic))
                : block.filter(full -> !hasTombstoneMargin(topic.topicId())).map(WriteBlockedTopic::tombstoneReason);
    }

    private boolean hasTombstoneMargin(int topicId) {
        Measurement last = measurements.get(topicId);
        return last == null
                || margins.admits(
                        topicId,
                        last.backlog.retainedBytes() + Math.max(0, queues.appendedBytes(topicId) - last.appendedBytes),
                        limits.get().limitBytes(),
                        measurements.size());
    }

    public SendThrottle throttle() {
        return throttle;
    }

    @Override
    public void respondWithThrottling(int topicId, int sizeBytes, Runnable response) {
        throttle.respond(topicId, sizeBytes, response);
    }

    private Optional<WriteBlockedTopic> writeBlockOf(TopicView configured) {
        if (backlogs.blockedCuts().rejectsSends(configured.topicId(), logSpace.logUsedRatio())) {
            return Optional.of(
                    new WriteBlockedTopic(configured, Optional.empty(), 0, WriteBlockedTopic.Cause.OPEN_BRANCH));
        }
        TopicView topic = backlogs.withCurrentProtection(configured);
        Measurement last = sendLimits.isLimited(topic) ? measurements.get(topic.topicId()) : null;
        return last == null ? Optional.empty() : sendLimits.blockOf(last.backlog.withTopic(topic));
    }

    /**
     * Returns the topics that reject new messages because of their own messages, first those that block the trim
     * of the log. Only the leader knows them.
     */
    public List<WriteBlockedTopic> fullTopics() {
        List<WriteBlockedTopic> blockers = logSpace.fullTopics();
        Set<Integer> blockerIds =
                blockers.stream().map(blocker -> blocker.topic().topicId()).collect(Collectors.toSet());
        return Stream.concat(
                        blockers.stream(),
                        topicsAtLimit().stream()
                                .filter(full ->
                                        !blockerIds.contains(full.topic().topicId())))
                .toList();
    }

    private List<WriteBlockedTopic> topicsAtLimit() {
        return measurements.keySet().stream()
                .filter(any -> leading.getAsBoolean())
                .flatMap(topicId -> topics.topic(topicId).flatMap(this::writeBlockOf).stream())
                .sorted(Comparator.comparing(full -> full.topic().name()))
                .toList();
    }

    /**
     * Measures the topics whose limits the entries may have filled. Call it on the applier thread, before a new leader
     * learns from the same entries that it can serve sends.
     */
    public void onApplied(List<LogEntry> entries) {
        long settingsChanges = topics.settingsChangeCount();
        if (settingsChanges != seenSettingsChanges) {
            seenSettingsChanges = settingsChanges;
            updateLimits(); // A changed reserve applies to the next send.
        }
        long term = entries.get(entries.size() - 1).term();
        if (term != appliedTerm) {
            appliedTerm = term;
            measureAllBacklogs(this::estimateBacklog);
        } else if (features.isOn(Feature.RESERVES)) {
            measureGrownTopics(entries);
        }
        topicIdsWithNewMessages.clear();
    }

    private void measureGrownTopics(List<LogEntry> entries) {
        List<TopicView> grown = new ArrayList<>();
        for (int topicId : topicIdsWithNewMessages) {
            topics.topic(topicId)
                    .map(backlogs::withCurrentProtection)
                    .filter(this::isMeasured)
                    .ifPresent(grown::add);
        }
        if (grown.isEmpty()) {
            return;
        }
        updateLimitsIfNeeded(grown, entries);
        for (TopicView topic : grown) {
            if (writeBlockOf(topic).isEmpty() && mayBeFull(topic)) {
                estimateBacklog(topic);
            }
        }
    }

    private void updateLimitsIfNeeded(List<TopicView> grown, List<LogEntry> entries) {
        boolean isNew = false;
        for (TopicView topic : grown) {
            topicsGrownSinceShareUpdate.add(topic.topicId());
            isNew |= !measurements.containsKey(topic.topicId());
        }
        bytesSinceShareUpdate +=
                entries.stream().mapToLong(LogEntry::frameBytes).sum();
        if (isNew || bytesSinceShareUpdate >= limits.get().poolBytes() / SHARE_UPDATES_PER_POOL) {
            topicsGrownSinceShareUpdate.forEach(topicId -> topics.topic(topicId).ifPresent(this::estimateBacklog));
            topicsGrownSinceShareUpdate.clear();
            bytesSinceShareUpdate = 0;
            updateLimits();
        }
    }

    private void updateLimits() {
        sendLimits = new SendLimits(
                limits.get(),
                measurements.isEmpty() ? List.of() : topics.topicsWithReserve(),
                measurements.values().stream().map(Measurement::backlog).toList());
        margins.retainTopics(
                topicId -> topics.topic(topicId).flatMap(this::writeBlockOf).isPresent());
    }

    private boolean mayBeFull(TopicView topic) {
        Measurement last = measurements.get(topic.topicId());
        if (last == null) {
            return true;
        }
        long addedBytes = queues.appendedBytes(topic.topicId())
                - last.appendedBytes
                + backlogs.pendingBytesOf(topic)
                - last.backlog.pendingBytes();
        return sendLimits
                .limitOf(last.backlog.withTopic(topic))
                .filter(limit -> addedBytes >= limit.freeBytes())
                .isPresent();
    }

    /**
     * Lets the topics whose consumers have read messages accept sends again. Call it about twice a second, from one
     * thread that may block on the state store.
     */
    public void recheckBlockedTopics() {
        if (leading.getAsBoolean() && ++checkCount % CHECKS_BETWEEN_FULL_TOPIC_SCANS == 0) {
            measureAllBacklogs(this::measureBacklog);
            logBlockedTopicChanges();
        } else {
            for (WriteBlockedTopic full : topicsAtLimit()) {
                measureBacklog(full.topic());
                full.failedMessageTopic().flatMap(topics::topic).ifPresent(this::measureBacklog);
            }
            updateLimits();
        }
    }

    private void measureAllBacklogs(Consumer<TopicView> measure) {
        Predicate<TopicView> isLimited = topic -> isMeasured(backlogs.withCurrentProtection(topic));
        measurements
                .keySet()
                .removeIf(topicId -> topics.topic(topicId).filter(isLimited).isEmpty());
        if (features.isOn(Feature.RESERVES)) {
            topics.topicsMatching(isLimited).forEach(measure);
        }
        updateLimits();
    }

    private void measureBacklog(TopicView topic) {
        long appendedBytes = queues.appendedBytes(topic.topicId());
        measurements.put(topic.topicId(), new Measurement(backlogs.backlogOf(topic), appendedBytes));
        margins.restartIfCompacted(topic);
    }

    private void estimateBacklog(TopicView topic) {
        long appendedBytes = queues.appendedBytes(topic.topicId());
        measurements.put(topic.topicId(), new Measurement(backlogs.estimateBacklogOf(topic), appendedBytes));
    }

    private void logBlockedTopicChanges() {
        Set<String> now = new HashSet<>();
        for (WriteBlockedTopic full : topicsAtLimit()) {
            now.add(full.topic().name());
            if (!loggedTopics.contains(full.topic().name())) {
                log.warn("{}", full.reason());
            }
        }
        loggedTopics.stream()
                .filter(name -> !now.contains(name))
                .forEach(name -> log.info("the reserve or share of the topic is no longer full topic={}", name));
        loggedTopics = now;
    }
}
