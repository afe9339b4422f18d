package io.argosy.broker.leader.retention;

import static io.argosy.broker.leader.retention.StorageThresholds.THRESHOLDS;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.summingLong;

import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.state.command.RetentionSizeLimit;
import io.argosy.broker.state.topic.TopicView;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delays the leader's deletions until it has copied the settings of the other broker groups, its peers (ADR 116). An operator may have
 * raised a retention while this broker group was unreachable. Thread-safe.
 *
 * <p>A wait begins with each term, after a pause of the process, and once the last copy is ten seconds old. It ends with a copy,
 * or with a timeout. A broker group without peers never waits.
 */
public final class SettingsCopyWait {

    private static final Logger log = LoggerFactory.getLogger(SettingsCopyWait.class);

    /** Covers an election in a peer. */
    private static final Duration COPY_AGE_MAX = Duration.ofSeconds(10);

    private static final Duration WAIT_MAX = Duration.ofHours(1);
    private static final Duration WAIT_WITHOUT_SPACE_MAX = Duration.ofSeconds(10);

    /** Peers become reachable one by one after an outage, and the first may not host the changed topic. */
    private static final Duration WAIT_FOR_REMAINING_PEERS = Duration.ofSeconds(10);

    /** Every new leader waits briefly, which needs no attention. */
    private static final Duration UNREPORTED_WAIT_MAX = Duration.ofSeconds(10);

    /** The peers whose settings an attempt has copied. */
    public enum Coverage {
        /** No peer has responded, or the settings of a responding peer were not stored. */
        NONE,
        /** All peers that have responded, but not all peers. */
        RESPONDING_PEERS,
        ALL_PEERS
    }

    /** One attempt to copy the settings. It finds all changes that were made before its start. */
    public record Attempt(long term, long startNanos) {}

    private enum State {
        NO_PEERS,
        NOT_LEADER,
        WAITING,
        COPIED,
        /** The leader deletes by its own settings until it can copy those of a peer. */
        TIMED_OUT
    }

    private final Supplier<List<String>> peerNames;
    private final LeadershipView leadership;
    private final LongSupplier nanoClock;

    private State state = State.NOT_LEADER;
    private long term;
    private long lastUpdateNanos;
    private long waitStartNanos;
    private long copyStartNanos;
    private boolean isStorageShort;
    private boolean isNamespaceOverLimit;
    private boolean isWaitLogged;

    /** The start of the current series of attempts that have reached only some peers. */
    private OptionalLong partialCopiesStartNanos = OptionalLong.empty();

    /** @param peerNames returns the other broker groups in the replicated directory */
    public SettingsCopyWait(Supplier<List<String>> peerNames, LeadershipView leadership, LongSupplier nanoClock) {
        this.peerNames = peerNames;
        this.leadership = leadership;
        this.nanoClock = nanoClock;
        this.lastUpdateNanos = nanoClock.getAsLong();
    }

    /** Returns whether the settings are recent enough for a step that cannot be undone. */
    public synchronized boolean allowsDeletions() {
        update();
        return state != State.WAITING && state != State.NOT_LEADER;
    }

    /** Returns whether an operator should know about the wait, because it is long or space is short. */
    synchronized boolean isObstacle() {
        update();
        return state == State.WAITING && (lacksSpace() || hasElapsed(UNREPORTED_WAIT_MAX, waitStartNanos));
    }

    /** Returns whether this replica leads a broker group that has peers. */
    public synchronized boolean needsCopies() {
        update();
        return state != State.NO_PEERS && state != State.NOT_LEADER;
    }

    /**
     * Records whether the wait costs availability. Of the topics that reject sends, only those count that compaction or a size limit keeps
     * small: the others prefer rejected sends to deleted messages.
     */
    public synchronized void onSpaceMeasured(double usedRatio, List<WriteBlockedTopic> fullTopics) {
        isStorageShort = usedRatio >= THRESHOLDS.reclaim()
                || fullTopics.stream().anyMatch(full -> reliesOnDeletions(full.topic()));
    }

    /** Records whether a namespace exceeds its storage limit, which only deletions enforce. */
    public synchronized void onNamespacesMeasured(StorageLimits limits, List<TopicBacklog> backlogs) {
        Map<String, Long> bytesByNamespace = backlogs.stream()
                .filter(backlog -> !backlog.topic().isDeleted())
                .collect(groupingBy(
                        backlog -> limits.namespaceOf(backlog.topic()), summingLong(TopicBacklog::retainedBytes)));
        isNamespaceOverLimit = bytesByNamespace.entrySet().stream()
                .anyMatch(used -> used.getValue() > limits.namespaces().storageLimitBytes(used.getKey()));
    }

    private boolean lacksSpace() {
        return isStorageShort || isNamespaceOverLimit;
    }

    private static boolean reliesOnDeletions(TopicView topic) {
        return topic.isCompacted() || topic.sizeLimit().bytes() != RetentionSizeLimit.UNLIMITED;
    }

    /** Call it before the first request of the attempt. */
    public Attempt startAttempt() {
        return new Attempt(leadership.view().term(), nanoClock.getAsLong());
    }

    /** Call it once the copied settings are applied. */
    public synchronized void onAttemptEnded(Attempt attempt, Coverage coverage) {
        if (!needsCopies() || attempt.term != term || hasElapsed(COPY_AGE_MAX, attempt.startNanos)) {
            return;
        }
        if (coverage == Coverage.NONE) {
            partialCopiesStartNanos = OptionalLong.empty();
            return;
        }
        if (coverage == Coverage.RESPONDING_PEERS && state == State.WAITING && !lacksSpace()) {
            long firstNanos = partialCopiesStartNanos.orElse(attempt.startNanos);
            partialCopiesStartNanos = OptionalLong.of(firstNanos);
            if (!hasElapsed(WAIT_FOR_REMAINING_PEERS, firstNanos)) {
                return;
            }
        }
        if (isWaitLogged) {
            log.info("the settings of other broker groups are copied, and retention uses them");
            isWaitLogged = false;
        }
        state = State.COPIED;
        copyStartNanos = attempt.startNanos;
    }

    private void update() {
        // Updates are less than a second apart. The time of a pause must not count as waiting, because nothing was
        // attempted.
        boolean wasPaused = hasElapsed(COPY_AGE_MAX, lastUpdateNanos);
        lastUpdateNanos = nanoClock.getAsLong();
        LeadershipView.View view = leadership.view();
        if (peerNames.get().isEmpty()) {
            state = State.NO_PEERS;
        } else if (!view.isLeader()) {
            state = State.NOT_LEADER;
        } else if (state == State.NO_PEERS || state == State.NOT_LEADER || view.term() != term || wasPaused) {
            startWait(view.term());
        } else if (state == State.COPIED && hasElapsed(COPY_AGE_MAX, copyStartNanos)) {
            startWait(view.term());
            // This leader has tried to reach the peers since the last copy, and a flood cannot wait as long again.
            waitStartNanos = copyStartNanos;
            continueWait();
        } else if (state == State.WAITING) {
            continueWait();
        }
    }

    private void startWait(long currentTerm) {
        state = State.WAITING;
        term = currentTerm;
        waitStartNanos = lastUpdateNanos;
        partialCopiesStartNanos = OptionalLong.empty();
        isWaitLogged = false;
    }

    private void continueWait() {
        if (hasElapsed(lacksSpace() ? WAIT_WITHOUT_SPACE_MAX : WAIT_MAX, waitStartNanos)) {
            state = State.TIMED_OUT;
            isWaitLogged = true;
            log.warn(
                    "retention continues without the settings of the other broker groups, so it may delete messages"
                            + " that a newer setting keeps peers={} lacksSpace={}",
                    peerNames.get(),
                    lacksSpace());
        } else if (!isWaitLogged && hasElapsed(UNREPORTED_WAIT_MAX, waitStartNanos)) {
            isWaitLogged = true;
            log.warn(
                    "retention waits up to an hour for the settings of the other broker groups. Make their admin ports"
                            + " reachable, or run 'argosy broker-group forget NAME' for one that is permanently lost peers={}",
                    peerNames.get());
        }
    }

    private boolean hasElapsed(Duration time, long sinceNanos) {
        return nanoClock.getAsLong() - sinceNanos >= time.toNanos();
    }
}
