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
 * Delivers the leader's transaction status checks to locally connected producers. Checks rotate among the topic's
 * producers that belong to the user who sent the half message. A replica fetches only as many checks as its producers
 * accept, and reports which ones it delivered. No check is lost, and none waits in memory for an absent producer.
 */
public final class TransactionCheckDispatcher {

    private static final Logger log = LoggerFactory.getLogger(TransactionCheckDispatcher.class);

    /** The delay before a busy producer is tried again. */
    private static final long BUSY_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /**
     * The time without progress after which the remaining checks are dropped, so that they do not block others. The
     * leader offers them again later.
     */
    private static final long STALL_MAX_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The maximum number of topics in one report, because the leader looks for checks in each of them. */
    private static final int TOPICS_MAX = 10_000;

    private final TransactionCheckStreams producers;
    private final MonotonicScheduler timers;
    private final AtomicInteger turn = new AtomicInteger();
    private volatile Optional<TransactionCheckSource> source = Optional.empty();

    public TransactionCheckDispatcher(TransactionCheckStreams producers, MonotonicScheduler timers) {
        this.producers = producers;
        this.timers = timers;
    }

    /** Sets the source of status checks. Called once at startup. */
    public void setSource(TransactionCheckSource given) {
        source = Optional.of(given);
    }

    /** Passes the status checks that the reporting replica can deliver now to the callback. Called on the leader. */
    public void next(ClientReport report, Consumer<List<ProducerQuestion>> answer) {
        source.ifPresentOrElse(known -> known.next(report, answer), () -> answer.accept(List.of()));
    }

    /** Returns the topics that have a producer connected to this replica. */
    public Set<String> topics() {
        Set<String> topics = producers.topics();
        return topics.size() <= TOPICS_MAX
                ? topics
                : Set.copyOf(topics.stream().limit(TOPICS_MAX).toList());
    }

    /** Returns the users of the connected producers of each given topic. */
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
     * Sends the checks to connected producers as fast as they accept them. Call this on the timer thread, and only
     * after the previous call has finished.
     *
     * @param over receives the numbers of the checks that were written to a producer
     */
    public void deliver(List<ProducerQuestion> questions, Consumer<List<Long>> over) {
        new Round(questions, over).go();
    }

    private final class Round {

        private final Consumer<List<Long>> over;
        private final List<Long> asked = new ArrayList<>();
        private Deque<ProducerQuestion> left;
        private long progressNanos = timers.nanoTime();

        Round(List<ProducerQuestion> questions, Consumer<List<Long>> over) {
            this.left = new ArrayDeque<>(questions);
            this.over = over;
        }

        void go() {
            Deque<ProducerQuestion> busy = new ArrayDeque<>();
            Map<String, List<String>> ofTopic = new HashMap<>();
            Set<String> busyProducers = new HashSet<>();
            for (ProducerQuestion question : left) {
                String topic = question.getTopic();
                String whose = topic + ' ' + question.getUser();
                OfferResult offered = busyProducers.contains(whose)
                        ? OfferResult.BUSY
                        : offer(question, ofTopic.computeIfAbsent(topic, producers::producersOf));
                if (offered == OfferResult.SENT) {
                    asked.add(question.getNumber());
                    progressNanos = timers.nanoTime();
                } else if (offered == OfferResult.BUSY) {
                    busy.add(question);
                    busyProducers.add(whose);
                }
            }
            left = busy;
            if (left.isEmpty() || timers.nanoTime() - progressNanos >= STALL_MAX_NANOS) {
                over.accept(asked);
            } else {
                timers.schedule(BUSY_NANOS, this::go);
            }
        }
    }

    private OfferResult offer(ProducerQuestion question, List<String> ofTopic) {
        String user = question.getUser();
        // Other users may be allowed to publish to the topic but not to read its messages.
        List<String> able = user.isEmpty()
                ? ofTopic
                : ofTopic.stream()
                        .filter(producer -> producers.isOf(producer, user))
                        .toList();
        TelemetryCommand command;
        try {
            command = TelemetryCommand.parseFrom(question.getCommand());
        } catch (InvalidProtocolBufferException e) {
            log.warn("cannot read the message for a transaction status check topic={}", question.getTopic(), e);
            return OfferResult.GONE;
        }
        // The check contains the message, so the producer must still have its permission.
        AccessClaim needs = AccessClaim.toWrite(question.getTopic());
        int first = turn.getAndIncrement() & Integer.MAX_VALUE;
        OfferResult best = OfferResult.GONE;
        for (int i = 0; i < able.size() && best != OfferResult.SENT; i++) {
            OfferResult offered = producers.offer(able.get((first + i) % able.size()), user, command, needs);
            best = offered == OfferResult.GONE ? best : offered;
        }
        return best;
    }
}
