package io.argosy.broker.protocol.rocketmq;

import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.leader.session.TransactionCheckSource;
import io.argosy.proto.v1.ClientReport;
import io.argosy.proto.v1.ProducerQuestion;
import io.argosy.proto.v1.TopicProducers;
import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.server.session.ClientSessionAuthorizer.AccessClaim;
import io.argosy.server.session.TelemetryStreamHandler.OfferResult;
import io.argosy.server.session.TransactionCheckStreams;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers transaction status checks to the producers connected to this replica. A status check is the leader's
 * question whether to commit or roll back a message. Checks go round-robin to the topic's producers that run as the
 * user who sent the message. A replica fetches only as many checks as its producers accept, and reports which ones it
 * delivered. No check is lost, and none waits in memory for an absent producer.
 */
public final class TransactionCheckDispatcher {

    private static final Logger log = LoggerFactory.getLogger(TransactionCheckDispatcher.class);

    /** The delay before a transaction status check is offered again to a producer whose stream was busy. */
    private static final long BUSY_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /** After such a stall, undelivered checks are dropped to unblock newer ones. The leader offers them again. */
    private static final long DELIVERY_STALL_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Limits the topics per request for status checks, because the leader's work grows with each topic. */
    private static final int TOPICS_PER_REQUEST_MAX = 10_000;

    private final TransactionCheckStreams producers;
    private final MonotonicScheduler timers;
    private final AtomicInteger roundRobinIndex = new AtomicInteger();
    private volatile Optional<TransactionCheckSource> source = Optional.empty();

    public TransactionCheckDispatcher(TransactionCheckStreams producers, MonotonicScheduler timers) {
        this.producers = producers;
        this.timers = timers;
    }

    /** Sets the source of status checks. Called once at startup. */
    public void setCheckSource(TransactionCheckSource given) {
        source = Optional.of(given);
    }

    /** On the leader, finds the due status checks for the producers in a replica's report. */
    public void findDueChecks(ClientReport report, Consumer<List<ProducerQuestion>> callback) {
        source.ifPresentOrElse(known -> known.nextChecks(report, callback), () -> callback.accept(List.of()));
    }

    /** Returns the topics that have a producer connected to this replica. */
    public Set<String> topicsWithProducers() {
        Set<String> topics = producers.topics();
        return topics.size() <= TOPICS_PER_REQUEST_MAX
                ? topics
                : Set.copyOf(topics.stream().limit(TOPICS_PER_REQUEST_MAX).toList());
    }

    /** Returns, for each given topic, the users that have a producer connected to this replica. */
    public List<TopicProducers> producers(Set<String> topics) {
        return producers.usersByTopic().entrySet().stream()
                .filter(topic -> topics.contains(topic.getKey()))
                .map(topic -> TopicProducers.newBuilder()
                        .setTopic(topic.getKey())
                        .addAllUsers(topic.getValue())
                        .build())
                .toList();
    }

    /**
     * Sends transaction status checks to connected producers as fast as the producers accept them. Call this on the
     * timer thread, and only after the previous delivery has finished.
     *
     * @param onDone called at the end with the sequence numbers of the checks that were sent to a producer
     */
    public void deliver(List<ProducerQuestion> checks, Consumer<List<Long>> onDone) {
        new Round(checks, onDone).sendChecks();
    }

    private final class Round {

        private final Consumer<List<Long>> onDone;
        private final List<Long> checkedHalfMessageTickets = new ArrayList<>();
        private Deque<ProducerQuestion> unsentChecks;
        private long lastProgressNanos = timers.nanoTime();

        Round(List<ProducerQuestion> checks, Consumer<List<Long>> onDone) {
            this.unsentChecks = new ArrayDeque<>(checks);
            this.onDone = onDone;
        }

        void sendChecks() {
            Deque<ProducerQuestion> busy = new ArrayDeque<>();
            Map<String, List<String>> ofTopic = new HashMap<>();
            Set<String> busyProducers = new HashSet<>();
            for (ProducerQuestion check : unsentChecks) {
                String topic = check.getTopic();
                String whose = topic + ' ' + check.getUser();
                OfferResult offered = busyProducers.contains(whose)
                        ? OfferResult.BUSY
                        : offer(check, ofTopic.computeIfAbsent(topic, producers::producersOf));
                if (offered == OfferResult.SENT) {
                    checkedHalfMessageTickets.add(check.getNumber());
                    lastProgressNanos = timers.nanoTime();
                } else if (offered == OfferResult.BUSY) {
                    busy.add(check);
                    busyProducers.add(whose);
                }
            }
            unsentChecks = busy;
            if (unsentChecks.isEmpty() || timers.nanoTime() - lastProgressNanos >= DELIVERY_STALL_TIMEOUT_NANOS) {
                onDone.accept(checkedHalfMessageTickets);
            } else {
                timers.schedule(BUSY_RETRY_NANOS, this::sendChecks);
            }
        }
    }

    private OfferResult offer(ProducerQuestion check, List<String> ofTopic) {
        String user = check.getUser();
        // Ask only producers of the user who sent the message. The status check contains the message, and other users
        // may be allowed to publish to the topic but not to read it.
        List<String> able = user.isEmpty()
                ? ofTopic
                : ofTopic.stream()
                        .filter(producer -> producers.mayReceiveCheck(producer, user))
                        .toList();
        TelemetryCommand command;
        try {
            command = TelemetryCommand.parseFrom(check.getCommand());
        } catch (InvalidProtocolBufferException e) {
            log.warn("cannot read the message for a transaction status check topic={}", check.getTopic(), e);
            return OfferResult.GONE;
        }
        // The status check contains the message, so the producer must still have write permission for the topic.
        AccessClaim needs = AccessClaim.forPublishing(check.getTopic());
        int first = roundRobinIndex.getAndIncrement() & Integer.MAX_VALUE;
        OfferResult best = OfferResult.GONE;
        for (int i = 0; i < able.size() && best != OfferResult.SENT; i++) {
            OfferResult offered = producers.trySendCommand(able.get((first + i) % able.size()), user, command, needs);
            best = offered == OfferResult.GONE ? best : offered;
        }
        return best;
    }
}
