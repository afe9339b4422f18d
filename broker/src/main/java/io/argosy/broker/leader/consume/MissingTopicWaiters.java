package io.argosy.broker.leader.consume;

import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.PendingRequest;
import io.argosy.broker.leader.leases.EventLoop;
import io.argosy.broker.leader.leases.LeaseContext;
import io.argosy.broker.state.topic.TopicCatalog.Change;
import io.argosy.server.listener.ByteBudget;
import io.argosy.wire.name.ResourceNames;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps receive requests waiting while their topic does not exist yet. When topics are auto-created by their first
 * message, consumers often start earlier; they then long-poll for the topic as they would for a message. Runs on the
 * event loop, except for {@link #canBeAutoCreated}.
 */
final class MissingTopicWaiters {

    private static final Logger log = LoggerFactory.getLogger(MissingTopicWaiters.class);

    /** Each missing topic is logged once, up to this limit, because nothing else would reveal a mistyped name. */
    private static final int LOGGED_TOPICS_MAX = 1000;

    private static final class WaitingReceive {

        final String topic;
        final ByteBudget longPollSlots;
        final Runnable retry;
        Optional<EventLoop.Timer> timeout = Optional.empty();

        WaitingReceive(String topic, ByteBudget longPollSlots, Runnable retry) {
            this.longPollSlots = longPollSlots;
            this.topic = topic;
            this.retry = retry;
        }
    }

    private final LeaseContext leases;

    private final Map<String, Set<WaitingReceive>> waiting = new HashMap<>();
    private final Set<String> reportedTopics = new HashSet<>();

    MissingTopicWaiters(LeaseContext leases) {
        this.leases = leases;
        leases.topics().onChange(change -> {
            if (change instanceof Change.Created created) {
                leases.loop().execute(() -> onTopicCreated(created.topic().name()));
            }
        });
    }

    /** Returns whether the first write would create the topic, as always for a dead-letter topic. Thread-safe. */
    boolean canBeAutoCreated(String topic) {
        return ResourceNames.isDlqTopic(topic)
                || (leases.config().autoCreateTopics() && ResourceNames.isAutoCreatable(topic));
    }

    /** @param retry restarts the receive request once the topic exists */
    void await(
            String topic, String group, ByteBudget slots, long untilNanos, PendingRequest completion, Runnable retry) {
        if (leases.topics().topic(topic).isPresent()) {
            retry.run();
            return;
        }
        if (reportedTopics.size() < LOGGED_TOPICS_MAX && reportedTopics.add(topic)) {
            log.info(
                    "a consumer group is waiting for a topic that will be created by its first message"
                            + " topic={} group={}",
                    topic,
                    group);
        }
        if (!slots.tryReserve(1)) {
            completion.reject(ErrorCode.TOO_MANY_REQUESTS, "too many receive requests are waiting for messages");
            return;
        }
        WaitingReceive wait = new WaitingReceive(topic, slots, retry);
        waiting.computeIfAbsent(topic, absent -> new LinkedHashSet<>()).add(wait);
        wait.timeout = Optional.of(leases.loop().scheduleAt(untilNanos, () -> {
            removeWaiter(wait);
            completion.reject(
                    ErrorCode.MESSAGE_NOT_FOUND,
                    "there is no topic " + topic + " yet; it is created when the first message is sent");
        }));
        completion.onCancel(() -> leases.loop().execute(() -> removeWaiter(wait)));
    }

    private void onTopicCreated(String topic) {
        for (WaitingReceive wait : List.copyOf(waiting.getOrDefault(topic, Set.of()))) {
            removeWaiter(wait);
            wait.retry.run();
        }
    }

    private void removeWaiter(WaitingReceive wait) {
        Set<WaitingReceive> others = waiting.get(wait.topic);
        if (others != null && others.remove(wait)) {
            wait.longPollSlots.release(1);
            wait.timeout.ifPresent(EventLoop.Timer::cancel);
            if (others.isEmpty()) {
                waiting.remove(wait.topic);
            }
        }
    }
}
