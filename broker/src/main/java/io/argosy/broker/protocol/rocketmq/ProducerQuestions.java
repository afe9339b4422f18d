package io.argosy.broker.protocol.rocketmq;

import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.broker.leader.core.Timers;
import io.argosy.broker.leader.session.QuestionSource;
import io.argosy.proto.v1.ClientReport;
import io.argosy.proto.v1.ProducerQuestion;
import io.argosy.proto.v1.TopicProducers;
import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.server.session.ProducerStreams;
import io.argosy.server.session.SessionGate;
import io.argosy.server.session.TelemetryStreams.Offered;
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
 * Questions of the leader to producers of a topic: any of the user that sent the message may answer, another one each
 * time. A replica takes as many as the producers take that are connected to it, and tells which ones they got. So none
 * is lost, and none waits in memory for a producer that is not there.
 */
public final class ProducerQuestions {

    private static final Logger log = LoggerFactory.getLogger(ProducerQuestions.class);

    /** Until a producer that was busy is tried again. */
    private static final long BUSY_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /**
     * What no producer has taken by then is left to the leader, which gives it again later: others wait for their
     * questions.
     */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** In one report: the leader looks for questions of each. */
    private static final int TOPICS_MAX = 10_000;

    private final ProducerStreams producers;
    private final Timers timers;
    private final AtomicInteger turn = new AtomicInteger();
    private volatile Optional<QuestionSource> source = Optional.empty();

    public ProducerQuestions(ProducerStreams producers, Timers timers) {
        this.producers = producers;
        this.timers = timers;
    }

    /** Once, at the start. */
    public void comeFrom(QuestionSource given) {
        source = Optional.of(given);
    }

    /** At the leader: what the replica that reports can ask now. */
    public void next(ClientReport report, Consumer<List<ProducerQuestion>> answer) {
        source.ifPresentOrElse(known -> known.next(report, answer), () -> answer.accept(List.of()));
    }

    /** Topics whose producers can be asked here. */
    public Set<String> topics() {
        Set<String> topics = producers.topics();
        return topics.size() <= TOPICS_MAX
                ? topics
                : Set.copyOf(topics.stream().limit(TOPICS_MAX).toList());
    }

    /** Whose producers these are. */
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
     * Asks producers that are connected here, as fast as they take it. Call on the thread of the timers, one after the
     * other.
     *
     * @param over gets the numbers of the questions that were written to a producer
     */
    public void ask(List<ProducerQuestion> questions, Consumer<List<Long>> over) {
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
                Offered offered = busyProducers.contains(whose)
                        ? Offered.BUSY
                        : offer(question, ofTopic.computeIfAbsent(topic, producers::producersOf));
                if (offered == Offered.SENT) {
                    asked.add(question.getNumber());
                    progressNanos = timers.nanoTime();
                } else if (offered == Offered.BUSY) {
                    busy.add(question);
                    busyProducers.add(whose);
                }
            }
            left = busy;
            if (left.isEmpty() || timers.nanoTime() - progressNanos >= PATIENCE_NANOS) {
                over.accept(asked);
            } else {
                timers.schedule(BUSY_NANOS, this::go);
            }
        }
    }

    private Offered offer(ProducerQuestion question, List<String> ofTopic) {
        String user = question.getUser();
        // Others may only write to the topic, and not read what is in it.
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
            return Offered.GONE;
        }
        // It has the message in it.
        SessionGate.Claim needs = SessionGate.Claim.toWrite(question.getTopic());
        int first = turn.getAndIncrement() & Integer.MAX_VALUE;
        Offered best = Offered.GONE;
        for (int i = 0; i < able.size() && best != Offered.SENT; i++) {
            Offered offered = producers.offer(able.get((first + i) % able.size()), user, command, needs);
            best = offered == Offered.GONE ? best : offered;
        }
        return best;
    }
}
