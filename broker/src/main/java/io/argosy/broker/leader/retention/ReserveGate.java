package io.argosy.broker.leader.retention;

import io.argosy.broker.leader.publish.WriteGate;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.LogEntry;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rejects sends to a {@code refuse} topic whose unread messages fill its reserve, and leaves all other decisions to the
 * {@link LogSpaceGate}. A send only looks up the topic's last measurement, so any thread may ask.
 *
 * <p>The applier thread measures a topic again as soon as the bytes appended since the last measurement could have filled
 * the reserve. A topic therefore exceeds its reserve only by the sends in flight, and a topic whose consumers keep up is
 * never rejected on the basis of an estimate. Every replica does this, and measures all such topics in each new term.
 */
public final class ReserveGate implements WriteGate {

    private static final Logger log = LoggerFactory.getLogger(ReserveGate.class);

    /**
     * Every so many calls, {@link #check} measures the topics that accept messages too. An offset reset or a new consumer
     * group can fill a reserve without any send.
     */
    static final int CHECKS_PER_SCAN = 10;

    /** @param appendedBytes the value of {@link QueueIndex#appendedBytes} just before the measurement */
    private record Measurement(long unreadBytes, Optional<String> slowestGroup, long appendedBytes) {}

    private final TopicTable topics;
    private final QueueIndex queues;
    private final TopicBacklogs backlogs;
    private final LogSpaceGate logSpace;
    private final BooleanSupplier leading;

    /** By topic ID. If two threads measure at once, either result is a valid basis for the next estimate. */
    private final Map<Integer, Measurement> measurements = new ConcurrentHashMap<>();

    // Used only on the applier thread.
    private final Set<TopicView> appendedTo = new HashSet<>();
    private long appliedTerm;

    // Used only by the thread that calls check.
    private Set<String> logged = Set.of();
    private long checks;

    /** Creates the gate. Call it before the first entry is applied, and pass all applied entries to {@link #applied}. */
    public ReserveGate(ReplicatedState state, TopicBacklogs backlogs, LogSpaceGate logSpace, BooleanSupplier leading) {
        this.topics = state.topics();
        this.queues = state.queues();
        this.backlogs = backlogs;
        this.logSpace = logSpace;
        this.leading = leading;
        queues.onAdvance((topicId, queueId, maxOffset) ->
                topics.topic(topicId).filter(TopicView::rejectsAtReserve).ifPresent(appendedTo::add));
    }

    @Override
    public Optional<String> closed() {
        return logSpace.closed();
    }

    @Override
    public Optional<String> closed(TopicView topic) {
        Optional<WriteBlockedTopic> full = full(topic);
        return full.isPresent() ? full.map(WriteBlockedTopic::reason) : logSpace.closed(topic);
    }

    private Optional<WriteBlockedTopic> full(TopicView topic) {
        Measurement last = topic.rejectsAtReserve() ? measurements.get(topic.topicId()) : null;
        return last != null && last.unreadBytes >= topic.reserveBytes()
                ? Optional.of(new WriteBlockedTopic(topic, last.slowestGroup, true))
                : Optional.empty();
    }

    /**
     * Returns the topics that reject new messages because of their own unread messages, first those that block the trim
     * of the log. Only the leader knows them.
     */
    public List<WriteBlockedTopic> fullTopics() {
        List<WriteBlockedTopic> blockers = logSpace.fullTopics();
        Set<Integer> blockerIds =
                blockers.stream().map(blocker -> blocker.topic().topicId()).collect(Collectors.toSet());
        return Stream.concat(
                        blockers.stream(),
                        fullReserves().stream()
                                .filter(full ->
                                        !blockerIds.contains(full.topic().topicId())))
                .toList();
    }

    private List<WriteBlockedTopic> fullReserves() {
        return measurements.keySet().stream()
                .filter(any -> leading.getAsBoolean())
                .flatMap(topicId -> topics.topic(topicId).flatMap(this::full).stream())
                .sorted(Comparator.comparing(full -> full.topic().name()))
                .toList();
    }

    /**
     * Measures the topics whose reserves the entries may have filled. Call it on the applier thread, before a new leader
     * learns from the same entries that it can serve sends.
     */
    public void applied(List<LogEntry> entries) {
        long term = entries.get(entries.size() - 1).term();
        if (term != appliedTerm) {
            appliedTerm = term;
            measureAll();
        } else {
            for (TopicView topic : appendedTo) {
                if (full(topic).isEmpty() && mayBeFull(topic)) {
                    measure(topic);
                }
            }
        }
        appendedTo.clear();
    }

    private boolean mayBeFull(TopicView topic) {
        Measurement last = measurements.get(topic.topicId());
        return last == null
                || last.unreadBytes + queues.appendedBytes(topic.topicId()) - last.appendedBytes
                        >= topic.reserveBytes();
    }

    /**
     * Lets the topics whose consumers have read messages accept sends again. Call it about twice a second, from one
     * thread that may block on the state store.
     */
    public void check() {
        if (leading.getAsBoolean() && ++checks % CHECKS_PER_SCAN == 0) {
            measureAll();
            logChanges();
        } else {
            fullReserves().forEach(full -> measure(full.topic()));
        }
    }

    private void measureAll() {
        measurements
                .keySet()
                .removeIf(topicId -> topics.topic(topicId)
                        .filter(TopicView::rejectsAtReserve)
                        .isEmpty());
        topics.withReserve().stream().filter(TopicView::rejectsAtReserve).forEach(this::measure);
    }

    private void measure(TopicView topic) {
        long appendedBytes = queues.appendedBytes(topic.topicId());
        TopicBacklog backlog = backlogs.of(topic);
        measurements.put(
                topic.topicId(), new Measurement(backlog.unreadBytes(), backlog.slowestGroup(), appendedBytes));
    }

    private void logChanges() {
        Set<String> now = new HashSet<>();
        for (WriteBlockedTopic full : fullReserves()) {
            now.add(full.topic().name());
            if (!logged.contains(full.topic().name())) {
                log.warn("{}", full.reason());
            }
        }
        logged.stream()
                .filter(name -> !now.contains(name))
                .forEach(name -> log.info("the reserve of the topic is no longer full topic={}", name));
        logged = now;
    }
}
