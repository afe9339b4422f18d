package io.argosy.broker.leader.consume;

import static io.argosy.broker.TestProtos.parse;
import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.textMessage;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.DeadLetterRef;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.MoveStatus;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.RedriveGuard;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.RedriveOptions;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.RedriveResult;
import io.argosy.broker.leader.publish.CompactBatches;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.proto.v2.Message;
import io.argosy.raft.ProposeResult;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A redrive keeps the order of each origin queue, although the workers run the newest task first. */
final class RedriveOrderTest extends ConsumerGroupFixture {

    private static final int TOPIC_ID = 1;
    private static final int QUEUES = 2;
    private static final int PER_QUEUE = 10;
    private static final List<String> BODIES =
            IntStream.range(0, PER_QUEUE).mapToObj(i -> "body " + i).toList();

    /** The stored formats. RocketMQ's gRPC and remoting clients share the first. */
    enum Format {
        ROCKETMQ,
        ARGOSY,
        KAFKA
    }

    private final Deque<Runnable> workerTasks = new ArrayDeque<>();
    private final List<RedriveResult> results = new ArrayList<>();

    @ParameterizedTest
    @EnumSource
    void messagesOfEveryProtocolReturnInTheirOriginalOrder(Format format) {
        startRedrive(createDeadLetters(format), false);
        runWorkersUntil(() -> !results.isEmpty());

        assertThat(results).containsExactly(new RedriveResult(true, QUEUES * PER_QUEUE, ""));
        assertRedrivenOnceInOrder();
    }

    @Test
    void redriveToOneConsumerGroupKeepsTheOrder() {
        startRedrive(createDeadLetters(Format.KAFKA), true);
        runWorkersUntil(() -> !results.isEmpty());

        assertRedrivenOnceInOrder();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void retryAtANewLeaderContinuesTheOrder(boolean commitsMovesInFlight) {
        List<DeadLetterRef> deadLetters = createDeadLetters(Format.KAFKA);
        startRedrive(deadLetters, false);
        runWorkersUntil(() -> redriven(1).size() >= 3);
        leader.raft.pauseCommits();
        runWorkersUntil(workerTasks::isEmpty);
        isLeader = false;
        leadershipListeners.forEach(Runnable::run);
        loop.runUntilIdle();
        if (commitsMovesInFlight) {
            leader.raft.resumeCommits();
        } else {
            leader.raft.failPendingProposals(new ProposeResult.Busy("the leader has changed"));
        }
        runWorkersUntil(() -> !results.isEmpty());
        failOver();
        assertThat(redriven(1)).hasSizeLessThan(PER_QUEUE);
        assertThat(results).singleElement().matches(result -> !result.servedByLeader());

        startRedrive(deadLetters, false);
        runWorkersUntil(() -> results.size() == 2);

        assertRedrivenOnceInOrder();
    }

    @Test
    void retryBesideTheRunningRedriveKeepsTheOrder() {
        List<DeadLetterRef> deadLetters = createDeadLetters(Format.KAFKA);
        startRedrive(deadLetters, false);
        runWorkersUntil(() -> redriven(1).size() >= 3);

        startRedrive(deadLetters, false);
        runWorkersUntil(() -> results.size() == 2);

        assertRedrivenOnceInOrder();
    }

    @Test
    void failedMoveKeepsTheLaterMessagesOfItsQueueUntilTheNextRedrive() {
        List<DeadLetterRef> deadLetters = createDeadLetters(Format.KAFKA);
        int[] checks = {0};
        RedriveGuard failsOnce =
                (topic, isForOneGroup) -> ++checks[0] == 4 ? Optional.of("rejected") : Optional.empty();
        consumeService.deadLetters().redrive("g", deadLetters, new RedriveOptions(false, failsOnce), results::add);
        runWorkersUntil(() -> !results.isEmpty());
        assertThat(results).extracting(RedriveResult::problem).containsExactly("rejected");
        assertThat(List.of(redriven(0).size(), redriven(1).size())).containsExactlyInAnyOrder(2, PER_QUEUE);
        advanceTime(120);

        startRedrive(deadLetters, false);
        runWorkersUntil(() -> results.size() == 2);

        assertRedrivenOnceInOrder();
    }

    /** Dead-letters the messages out of order, and returns them in the order of the tools. */
    private List<DeadLetterRef> createDeadLetters(Format format) {
        leader.commit(new CreateTopic(1, "orders", QUEUES, Duration.ofDays(3)));
        for (int queueId = 0; queueId < QUEUES; queueId++) {
            leader.proposer.propose(
                    publishCommand(format, queueId),
                    Object.class,
                    outcome -> assertThat(outcome.isDone()).isTrue());
        }
        assertThat(receive(false).messages()).isNotEmpty();
        List<MoveStatus> moves = new ArrayList<>();
        for (int i = 0; i < QUEUES * PER_QUEUE; i++) {
            int position = i * 7 % (QUEUES * PER_QUEUE);
            consumeService
                    .deadLetters()
                    .deadLetter("g", "orders", position % QUEUES, position / QUEUES, move -> moves.add(move.outcome()));
            loop.runUntilIdle();
        }
        assertThat(moves).containsOnly(MoveStatus.DONE);
        List<DeadLetterRef> listed = new ArrayList<>();
        consumeService
                .deadLetters()
                .listDeadLetters("g", MessageFilter.ALL, 0, 0, page -> listed.addAll(page.deadLetters()));
        loop.runUntilIdle();
        listed.sort(Comparator.comparingInt(DeadLetterRef::originQueue).thenComparingLong(DeadLetterRef::originOffset));
        workers = workerTasks::push;
        return listed;
    }

    private ByteBuffer publishCommand(Format format, int queueId) {
        return switch (format) {
            case ROCKETMQ -> {
                List<ByteString> messages = BODIES.stream()
                        .map(body -> textMessage("orders", propertiesWithId(queueId + body), body)
                                .build()
                                .toByteString())
                        .toList();
                int bytes = messages.stream().mapToInt(ByteString::size).sum();
                var batch =
                        new PublishBatch.Builder(TOPIC_ID, queueId, loop.millis(), ClientHash.NONE, PER_QUEUE, bytes);
                messages.forEach(message -> batch.add(message.asReadOnlyByteBuffer(), 0, message.size(), 0));
                yield batch.build().encode();
            }
            case ARGOSY ->
                CompactBatches.command(
                        CompactBatches.batch(queueId + 1, queueId, 0, BODIES.toArray(String[]::new)),
                        loop.millis(),
                        TOPIC_ID);
            case KAFKA -> {
                var batch = new TestRecordBatch();
                BODIES.forEach(body -> batch.add(1000, "key".getBytes(UTF_8), body.getBytes(UTF_8)));
                yield new PublishRecords(loop.millis(), TOPIC_ID, queueId, 0, 0, batch.build()).encode();
            }
        };
    }

    private void startRedrive(List<DeadLetterRef> deadLetters, boolean onlyThisGroup) {
        var options = new RedriveOptions(onlyThisGroup, RedriveGuard.NONE);
        consumeService.deadLetters().redrive("g", deadLetters, options, results::add);
    }

    private void runWorkersUntil(BooleanSupplier condition) {
        loop.runUntilIdle();
        while (!condition.getAsBoolean()) {
            workerTasks.pop().run();
            loop.runUntilIdle();
        }
    }

    private List<String> redriven(int queueId) {
        return leader.read(TOPIC_ID, queueId, PER_QUEUE, Integer.MAX_VALUE).stream()
                .map(stored -> parse(Message.parser(), stored.bytes()).getBody().toStringUtf8())
                .toList();
    }

    private void assertRedrivenOnceInOrder() {
        for (int queueId = 0; queueId < QUEUES; queueId++) {
            assertThat(redriven(queueId)).as("queue %d", queueId).isEqualTo(BODIES);
        }
    }
}
