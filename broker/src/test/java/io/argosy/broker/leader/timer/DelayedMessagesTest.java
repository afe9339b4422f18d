package io.argosy.broker.leader.timer;

import static io.argosy.broker.BrokerFixtures.ALLOW_ALL;
import static io.argosy.broker.BrokerFixtures.anonymousContext;
import static io.argosy.broker.TestProtos.assertOk;
import static io.argosy.broker.TestProtos.parse;
import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.resource;
import static io.argosy.broker.TestProtos.sendRequest;
import static io.argosy.broker.TestProtos.textMessage;
import static io.argosy.proto.v2.TransactionResolution.COMMIT;
import static io.argosy.proto.v2.TransactionResolution.ROLLBACK;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Timestamp;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.LeaderFixture.Response;
import io.argosy.broker.Seeds;
import io.argosy.broker.api.RecallHandle;
import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.leader.core.LeaderMemoryBudget.Category;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.leases.LeaderMemoryAssertions;
import io.argosy.broker.leader.publish.CompactBatches;
import io.argosy.broker.leader.timer.TransactionResolver.EndResult;
import io.argosy.broker.protocol.rocketmq.LeaderRpcHandler;
import io.argosy.broker.protocol.rocketmq.ProducerRpcMethods;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.RaiseFeatureLevel;
import io.argosy.broker.state.command.StorePendingBatch;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.message.DeliveredMessageEncoder;
import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.broker.state.pending.PendingMessageTable;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.proto.v1.ClientReport;
import io.argosy.proto.v1.EndTransactionsRequest;
import io.argosy.proto.v1.EndTransactionsResponse;
import io.argosy.proto.v1.ProducerQuestion;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.EndTransactionRequest;
import io.argosy.proto.v2.EndTransactionResponse;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.RecallMessageRequest;
import io.argosy.proto.v2.RecallMessageResponse;
import io.argosy.proto.v2.RecoverOrphanedTransactionCommand;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.proto.v2.Status;
import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.proto.v2.TransactionResolution;
import io.argosy.raft.LogEntry;
import io.argosy.wire.batch.CompactBatch;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;

/** Messages that wait for their time or their transaction, on the real state machine and under virtual time. */
class DelayedMessagesTest implements LeadershipView {

    private InMemoryStateStore store = new InMemoryStateStore(featureLevel());
    private LeaderFixture leader = new LeaderFixture(store);
    private final List<Task> tasks = new ArrayList<>();
    private final List<Runnable> leadershipListeners = new ArrayList<>();
    private long submittedTaskCount;
    private long term = 1;
    private boolean isLeader = true;

    private record Task(long atMillis, long sequence, Runnable run) {}

    int featureLevel() {
        return Feature.LEVEL_SUPPORTED;
    }

    /** The time is the clock of {@link LeaderFixture}. */
    private void startScheduler() {
        DelayedMessageScheduler made = new DelayedMessageScheduler(
                leader.proposer,
                this,
                leader.pendingTable,
                leader.pendingReader,
                leader.features,
                leader.clock,
                () -> 0,
                timer());
        assertThat(made).isNotNull();
        advanceTime(0);
    }

    private ScheduledTaskThread timer() {
        return new ScheduledTaskThread() {
            @Override
            public void execute(Runnable task) {
                scheduleAfter(0, task);
            }

            @Override
            public Runnable scheduleAfter(long millis, Runnable task) {
                Task made = new Task(leader.nowMillis.get() + millis, submittedTaskCount++, task);
                tasks.add(made);
                return () -> tasks.remove(made);
            }

            @Override
            public void close() {
                tasks.clear();
            }
        };
    }

    /** Runs the scheduler only in the last second of each hour, because a day of its idle scans is slow. */
    private void advanceHours(int hours) {
        for (int hour = 0; hour < hours; hour++) {
            leader.nowMillis.addAndGet(3_599_000);
            advanceTime(1_000);
        }
    }

    private void advanceTime(long millis) {
        long end = leader.nowMillis.get() + millis;
        while (true) {
            Optional<Task> next = tasks.stream()
                    .filter(task -> task.atMillis <= end)
                    .min(java.util.Comparator.comparingLong(Task::atMillis).thenComparingLong(Task::sequence));
            if (next.isEmpty()) {
                leader.nowMillis.set(end);
                return;
            }
            tasks.remove(next.get());
            leader.nowMillis.set(Math.max(leader.nowMillis.get(), next.get().atMillis));
            next.get().run.run();
        }
    }

    /** Another replica leads, with what the log says. */
    private void failOver() {
        long now = leader.nowMillis.get();
        tasks.clear();
        leadershipListeners.clear();
        store = store.crashAndReopen();
        leader = new LeaderFixture(store, leader.raft.entries());
        leader.nowMillis.set(now);
        term++;
        startScheduler();
    }

    private static Message.Builder halfMessage(String id) {
        return textMessage("bills", propertiesWithId(id).setMessageType(MessageType.TRANSACTION), "body of " + id);
    }

    private String sendHalfMessage(String id) {
        return sendHalfMessage(halfMessage(id));
    }

    private String sendHalfMessage(Message.Builder message) {
        SendMessageResponse response =
                leader.send(SendMessageRequest.newBuilder().addMessages(message).build());
        assertOk(response.getStatus());
        assertThat(response.getEntries(0).getRecallHandle()).isEmpty();
        return response.getEntries(0).getTransactionId();
    }

    private Code endTransaction(String transactionId, TransactionResolution resolution) {
        var handler = ProducerRpcMethods.endTransactionHandler(newEndTransactionProcessor());
        ByteString response = invokeHandler(handler, request(transactionId, resolution));
        return parse(EndTransactionResponse.parser(), response).getStatus().getCode();
    }

    private EndTransactionProcessor newEndTransactionProcessor() {
        return new EndTransactionProcessor(
                new TransactionResolver(
                        "g1", leader.proposer, leader.pendingTable, leader.pendingReader, leader.clock, Runnable::run),
                new TopicAccessChecker(leader.topics, ALLOW_ALL));
    }

    private static EndTransactionRequest request(String transactionId, TransactionResolution resolution) {
        return EndTransactionRequest.newBuilder()
                .setTransactionId(transactionId)
                .setResolution(resolution)
                .build();
    }

    private static <Q> ByteString invokeHandler(LeaderRpcHandler.ParsedRequestHandler<Q> call, Q request) {
        Response response = new Response();
        call.handle(anonymousContext("c", "JAVA", "5", "", "grpc-java", 0), request, response);
        assertThat(response.bytes()).isNotEmpty();
        return response.bytes().get(0);
    }

    @Test
    void transactionsInOneRequestEndIndependently() {
        startScheduler();
        List<String> ids = List.of(sendHalfMessage("a"), sendHalfMessage("b"), sendHalfMessage("c"));

        EndTransactionsResponse response = parse(
                EndTransactionsResponse.parser(),
                invokeHandler(
                        ProducerRpcMethods.endTransactionsHandler(newEndTransactionProcessor()),
                        EndTransactionsRequest.newBuilder()
                                .addEnds(request(ids.get(0), COMMIT))
                                .addEnds(request(ids.get(0), COMMIT))
                                .addEnds(request(ids.get(1), ROLLBACK))
                                .addEnds(request("M1", COMMIT))
                                .addEnds(request(ids.get(2), COMMIT))
                                .build()));

        assertThat(response.getResultsList())
                .extracting(Status::getCode)
                .containsExactly(Code.OK, Code.OK, Code.OK, Code.INVALID_TRANSACTION_ID, Code.OK);
        assertThat(deliveredIds()).containsExactlyInAnyOrder("a", "c");
    }

    /** Some clients send each end to the address that they were started with. */
    @Test
    void transactionEndForAnotherGroupOrTopicHasNoEffect() {
        startScheduler();
        RecallHandle open = RecallHandle.decode(sendHalfMessage("a")).orElseThrow();
        List<RecallHandle> others = List.of(
                new RecallHandle("g2", open.topicId(), open.dueMillis(), open.delayedMessageTicket(), "b"),
                new RecallHandle("g1", open.topicId() + 1, open.dueMillis(), open.delayedMessageTicket(), "b"));

        for (RecallHandle other : others) {
            assertThat(endTransaction(other.encode(), COMMIT)).isEqualTo(Code.INVALID_TRANSACTION_ID);
            assertThat(endTransaction(other.encode(), ROLLBACK)).isEqualTo(Code.INVALID_TRANSACTION_ID);
        }

        assertThat(deliveredIds()).isEmpty();
        assertThat(endTransaction(open.encode(), COMMIT)).isEqualTo(Code.OK);
        assertThat(deliveredIds()).containsExactly("a");
    }

    /** Requests that arrive while two rounds are in flight share an entry, and nothing is delivered twice. */
    @Test
    void concurrentTransactionEndsShareLogEntries() {
        startScheduler();
        List<String> ids =
                IntStream.range(0, 100).mapToObj(i -> sendHalfMessage("m" + i)).toList();
        List<Runnable> tasks = new ArrayList<>();
        TransactionResolver resolver = new TransactionResolver(
                "g1", leader.proposer, leader.pendingTable, leader.pendingReader, leader.clock, tasks::add);
        List<EndResult> responses = new ArrayList<>();
        long before = leader.raft.status().lastIndex();

        for (String id : ids) {
            resolver.resolve(RecallHandle.decode(id).orElseThrow(), true, responses::add);
        }
        while (!tasks.isEmpty()) {
            tasks.remove(0).run();
        }

        assertThat(responses).hasSize(100).containsOnly(EndResult.DONE);
        assertThat(deliveredIds()).hasSize(100).doesNotHaveDuplicates();
        assertThat(leader.raft.status().lastIndex() - before).isLessThan(20);

        long ended = leader.raft.status().lastIndex();
        advanceTime(Duration.ofMinutes(11).toMillis());
        assertThat(leader.pendingTable.nextDueTime(0))
                .as("when something is to be done")
                .isEmpty();
        assertThat(leader.raft.status().lastIndex() - ended).isLessThan(10);
    }

    @Test
    void halfMessageIsVisibleOnlyAfterCommit() {
        startScheduler();
        String committed = sendHalfMessage("committed");
        String rolledBack = sendHalfMessage("rolled back");
        String open = sendHalfMessage("open");
        advanceTime(1000);
        failOver();
        assertThat(deliveredIds()).isEmpty();

        assertThat(endTransaction(committed, COMMIT)).isEqualTo(Code.OK);
        assertThat(endTransaction(rolledBack, ROLLBACK)).isEqualTo(Code.OK);
        assertThat(endTransaction(open, TransactionResolution.TRANSACTION_RESOLUTION_UNSPECIFIED))
                .isEqualTo(Code.OK);
        failOver();
        assertThat(endTransaction(committed, COMMIT)).isEqualTo(Code.OK);
        assertThat(endTransaction(committed, ROLLBACK)).isEqualTo(Code.INVALID_TRANSACTION_ID);
        assertThat(endTransaction(rolledBack, ROLLBACK)).isEqualTo(Code.OK);
        assertThat(endTransaction(rolledBack, COMMIT)).isEqualTo(Code.INVALID_TRANSACTION_ID);
        assertThat(endTransaction("M1", COMMIT)).isEqualTo(Code.INVALID_TRANSACTION_ID);

        assertThat(deliveredIds()).containsExactly("committed");
        assertThat(leader.pendingTable.totals().messages()).isEqualTo(1);
        advanceHours(25);
        assertThat(leader.pendingTable.nextDueTime(0)).isEmpty();
        assertThat(endTransaction(open, COMMIT)).isEqualTo(Code.OK);
        assertThat(deliveredIds()).containsExactlyInAnyOrder("committed", "open");
    }

    /** A producer abandons a transaction that is reported as unknown. */
    @Test
    void newLeaderDoesNotReportANotYetAppliedTransactionAsUnknown() {
        startScheduler();
        RecallHandle id = RecallHandle.decode(sendHalfMessage("a")).orElseThrow();
        List<LogEntry> log = leader.raft.entries();
        LeaderFixture elected =
                new LeaderFixture(new InMemoryStateStore(featureLevel()), log.subList(0, log.size() - 1));
        Queue<Runnable> work = new ArrayDeque<>();
        List<EndResult> responses = new ArrayList<>();

        new TransactionResolver(
                        "g1", elected.proposer, elected.pendingTable, elected.pendingReader, elected.clock, work::add)
                .resolve(id, true, responses::add);
        work.remove().run();
        elected.machine.apply(log.subList(log.size() - 1, log.size()));
        while (!work.isEmpty()) {
            work.remove().run();
        }

        assertThat(responses).as("so that the call is made again").containsExactly(EndResult.NOT_LEADER);
    }

    private final LeaderMemoryBudget memory = new LeaderMemoryBudget(4 << 20);

    private TransactionCheckScheduler transactionCheckScheduler() {
        return new TransactionCheckScheduler(
                "g1",
                this,
                leader.pendingTable,
                leader.pendingReader,
                leader.topics,
                new DeliveredMessageEncoder("h"),
                ProducerRpcMethods::encodeTransactionCheck,
                memory.accountFor(Category.PRODUCER_QUESTIONS),
                leader.clock,
                timer());
    }

    private List<ProducerQuestion> dueTransactionChecks(TransactionCheckScheduler checks, ClientReport.Builder report) {
        List<ProducerQuestion> questions = new ArrayList<>();
        checks.nextChecks(report.build(), questions::addAll);
        advanceTime(0);
        return questions;
    }

    /** The report of a replica that has producers of these topics, and has delivered the checks of these tickets. */
    private static ClientReport.Builder clientReport(List<String> topics, List<Long> asked) {
        return ClientReport.newBuilder()
                .setTellsAsked(true)
                .addAllProducerTopics(topics)
                .addAllAsked(asked);
    }

    private static List<Long> ticketsOfTransactionChecks(List<ProducerQuestion> questions) {
        return questions.stream().map(ProducerQuestion::getNumber).toList();
    }

    private PendingMessage pendingMessage(long ticket) {
        return leader.pendingTable.find(ticket).orElseThrow();
    }

    @Test
    void deletedTopicFreesTheMemoryOfItsTransactionChecks() {
        TransactionCheckScheduler checks = transactionCheckScheduler();
        sendHalfMessage("a");
        advanceTime(7_000);
        assertThat(dueTransactionChecks(checks, clientReport(List.of("bills"), List.of())))
                .hasSize(1);

        leader.commit(new DeleteTopic(leader.nowMillis.get(), "bills"));
        advanceTime(0);

        LeaderMemoryAssertions.assertAllFreed(memory);
    }

    @Test
    void transactionCheckGoesToAReplicaWithAProducerOfTheUser() {
        startScheduler();
        TransactionCheckScheduler checks = transactionCheckScheduler();
        leader.user = "shop";
        sendHalfMessage("a");
        leader.user = "";
        sendHalfMessage("b");
        advanceTime(7_000);

        ClientReport.Builder elsewhere = clientReport(List.of("bills"), List.of());
        elsewhere.addProducersBuilder().setTopic("bills").addUsers("neighbour");
        assertThat(dueTransactionChecks(checks, elsewhere))
                .extracting(ProducerQuestion::getUser)
                .as("of a client without an access key")
                .containsExactly("");
        advanceTime(1);
        ClientReport.Builder here = clientReport(List.of("bills"), List.of());
        here.addProducersBuilder().setTopic("bills").addUsers("neighbour").addUsers("shop");
        assertThat(dueTransactionChecks(checks, here))
                .extracting(ProducerQuestion::getUser)
                .containsExactly("shop");
    }

    /** Fifteen times; then it waits for an operator. */
    @Test
    void openTransactionsTriggerStatusChecksToProducers() throws InvalidProtocolBufferException {
        startScheduler();
        TransactionCheckScheduler checks = transactionCheckScheduler();
        String id = sendHalfMessage("a");
        long begin = leader.nowMillis.get();
        List<Long> asked = new ArrayList<>();
        List<Long> numbers = List.of();
        for (int second = 0; second < 3600; second++) {
            List<ProducerQuestion> questions = dueTransactionChecks(checks, clientReport(List.of("bills"), numbers));
            numbers = ticketsOfTransactionChecks(questions);
            for (ProducerQuestion question : questions) {
                asked.add(leader.nowMillis.get() - begin);
                assertThat(question.getTopic()).isEqualTo("bills");
                RecoverOrphanedTransactionCommand command =
                        TelemetryCommand.parseFrom(question.getCommand()).getRecoverOrphanedTransactionCommand();
                assertThat(command.getTransactionId()).isEqualTo(id);
                assertThat(command.getMessage().getBody().toStringUtf8()).isEqualTo("body of a");
            }
            advanceTime(1000);
        }

        assertThat(asked).hasSize(TransactionCheckScheduler.CHECKS_MAX);
        assertThat(asked.get(0)).isEqualTo(TransactionCheckScheduler.FIRST_CHECK_MILLIS);
        assertThat(asked.get(1) - asked.get(0))
                .isBetween(TransactionCheckScheduler.INTERVAL_MILLIS, TransactionCheckScheduler.INTERVAL_MILLIS + 1000);
        assertThat(memory.accountFor(Category.PRODUCER_QUESTIONS).categoryBytes())
                .isZero();
        assertThat(endTransaction(id, COMMIT)).isEqualTo(Code.OK);
    }

    private static Message.Builder halfMessageWithCheckImmunity(String id, String seconds) {
        return halfMessage(id).putUserProperties(TransactionCheckImmunity.PROPERTY, seconds);
    }

    private static Message messageInTransactionCheck(ProducerQuestion question) {
        return parse(TelemetryCommand.parser(), question.getCommand())
                .getRecoverOrphanedTransactionCommand()
                .getMessage();
    }

    @Test
    void firstTransactionCheckHonorsTheCheckImmunityTimeAcrossFailover() {
        startScheduler();
        TransactionCheckScheduler checks = transactionCheckScheduler();
        long ticket = RecallHandle.decode(sendHalfMessage(halfMessageWithCheckImmunity("property", "100")))
                .orElseThrow()
                .delayedMessageTicket();
        Message.Builder withField = halfMessage("field");
        withField
                .getSystemPropertiesBuilder()
                .getOrphanedTransactionRecoveryDurationBuilder()
                .setSeconds(45);
        sendHalfMessage(withField);
        sendHalfMessage(halfMessageWithCheckImmunity("shorter", "1"));
        sendHalfMessage(halfMessageWithCheckImmunity("negative", "-1"));
        sendHalfMessage(halfMessageWithCheckImmunity("no number", "soon"));
        sendHalfMessage(halfMessageWithCheckImmunity("huge", Long.toString(Long.MAX_VALUE)));
        assertThat(checks.nextCheckMillis(pendingMessage(ticket))).isEqualTo(100_000);

        Map<String, Integer> firstSeconds = new HashMap<>();
        List<String> counts = new ArrayList<>();
        List<Long> asked = List.of();
        for (int second = 0; second < 200; second++) {
            if (second == 40) {
                term++;
            }
            List<ProducerQuestion> questions = dueTransactionChecks(checks, clientReport(List.of("bills"), asked));
            asked = ticketsOfTransactionChecks(questions);
            for (ProducerQuestion question : questions) {
                firstSeconds.putIfAbsent(
                        messageInTransactionCheck(question)
                                .getSystemProperties()
                                .getMessageId(),
                        second);
                if (question.getNumber() == ticket) {
                    counts.add(messageInTransactionCheck(question)
                            .getUserPropertiesOrThrow(TransactionCheckScheduler.CHECK_COUNT_PROPERTY));
                }
            }
            advanceTime(1000);
        }

        assertThat(firstSeconds)
                .isEqualTo(Map.of("property", 100, "field", 45, "shorter", 6, "negative", 6, "no number", 6));
        assertThat(counts).containsExactly("1", "2", "3", "4");
    }

    @Test
    void transactionEndedWithinTheCheckImmunityTimeFreesMemory() {
        startScheduler();
        TransactionCheckScheduler checks = transactionCheckScheduler();
        String id = sendHalfMessage(halfMessageWithCheckImmunity("a", "900"));
        advanceTime(TransactionCheckScheduler.FIRST_CHECK_MILLIS);
        assertThat(dueTransactionChecks(checks, clientReport(List.of("bills"), List.of())))
                .isEmpty();
        assertThat(memory.accountFor(Category.PRODUCER_QUESTIONS).categoryBytes())
                .isPositive();

        assertThat(endTransaction(id, COMMIT)).isEqualTo(Code.OK);
        advanceTime(TransactionCheckScheduler.INTERVAL_MILLIS);

        assertThat(dueTransactionChecks(checks, clientReport(List.of("bills"), List.of())))
                .isEmpty();
        assertThat(memory.accountFor(Category.PRODUCER_QUESTIONS).categoryBytes())
                .isZero();
    }

    @Test
    void transactionsInCheckImmunityUseBoundedMemoryAndDoNotDelayOtherTopics() {
        startScheduler();
        TransactionCheckScheduler checks = transactionCheckScheduler();
        int count = TransactionCheckTracker.IMMUNE_TRANSACTIONS_MAX + 10;
        SendMessageRequest.Builder many = SendMessageRequest.newBuilder();
        for (int i = 0; i < count; i++) {
            many.addMessages(halfMessageWithCheckImmunity("m" + i, "20"));
        }
        assertOk(leader.send(many.build()).getStatus());
        sendHalfMessage(halfMessage("other").setTopic(resource("others")));
        advanceTime(TransactionCheckScheduler.FIRST_CHECK_MILLIS);
        List<String> topics = List.of("bills", "others");

        assertThat(dueTransactionChecks(checks, clientReport(topics, List.of())))
                .isEmpty();
        assertThat(dueTransactionChecks(checks, clientReport(topics, List.of())))
                .extracting(ProducerQuestion::getTopic)
                .containsExactly("others");
        assertThat(memory.accountFor(Category.PRODUCER_QUESTIONS).categoryBytes())
                .isEqualTo((TransactionCheckTracker.IMMUNE_TRANSACTIONS_MAX + 1L)
                        * TransactionCheckTracker.BYTES_PER_TRANSACTION);

        advanceTime(20_000);
        List<Long> all = new ArrayList<>();
        List<Long> asked = List.of();
        do {
            asked = ticketsOfTransactionChecks(dueTransactionChecks(checks, clientReport(List.of("bills"), asked)));
            all.addAll(asked);
        } while (!asked.isEmpty());
        assertThat(all).hasSize(count).doesNotHaveDuplicates();
    }

    @Test
    void openTransactionsOfOneUserDelayNoCheckOfAnother() {
        startScheduler();
        LeaderMemoryBudget.Account account = memory.accountFor(Category.PRODUCER_QUESTIONS);
        account.forceReserve(memory.maxBytes() / 2 - 10L * TransactionCheckTracker.BYTES_PER_TRANSACTION);
        TransactionCheckScheduler checks = transactionCheckScheduler();
        leader.user = "greedy";
        for (int i = 0; i < 20; i++) {
            sendHalfMessage("m" + i);
        }
        leader.user = "modest";
        sendHalfMessage(halfMessage("other").setTopic(resource("others")));
        advanceTime(TransactionCheckScheduler.FIRST_CHECK_MILLIS);

        assertThat(dueTransactionChecks(checks, clientReport(List.of("bills", "others"), List.of())))
                .extracting(ProducerQuestion::getUser)
                .containsExactly("greedy", "greedy", "greedy", "greedy", "greedy", "modest");
    }

    @Test
    void onlyDeliveredTransactionChecksAreCounted() {
        startScheduler();
        TransactionCheckScheduler checks = transactionCheckScheduler();
        sendHalfMessage("a");
        advanceTime(Duration.ofMinutes(20).toMillis());
        assertThat(dueTransactionChecks(checks, clientReport(List.of("others"), List.of())))
                .isEmpty();
        List<ProducerQuestion> given = dueTransactionChecks(checks, clientReport(List.of("bills"), List.of()));
        assertThat(given)
                .as("its producers were away for longer than all questions take")
                .hasSize(1);
        long ticket = given.get(0).getNumber();
        assertThat(checks.checkCount(pendingMessage(ticket))).isZero();
        assertThat(dueTransactionChecks(checks, clientReport(List.of("bills"), List.of())))
                .as("another replica has it")
                .isEmpty();

        advanceTime(10_000);
        assertThat(ticketsOfTransactionChecks(dueTransactionChecks(checks, clientReport(List.of("bills"), List.of()))))
                .as("that one has died, or its producer did not read")
                .containsExactly(ticket);
        assertThat(checks.checkCount(pendingMessage(ticket))).isZero();
        assertThat(dueTransactionChecks(checks, clientReport(List.of("bills"), List.of(ticket))))
                .isEmpty();
        dueTransactionChecks(checks, clientReport(List.of(), List.of(ticket)));
        assertThat(checks.checkCount(pendingMessage(ticket))).as("told twice").isEqualTo(1);
        assertThat(checks.nextCheckMillis(pendingMessage(ticket))).isEqualTo(TransactionCheckScheduler.INTERVAL_MILLIS);
    }

    /** Even if there is no room to remember all of them at once, and with messages that would fill any heap. */
    @Test
    void everyTransactionIsCheckedDespiteLowMemory() {
        startScheduler();
        int room = (int) (memory.maxBytes() / 2 / TransactionCheckTracker.BYTES_PER_TRANSACTION);
        memory.accountFor(Category.PRODUCER_QUESTIONS)
                .forceReserve((room - 10L) * TransactionCheckTracker.BYTES_PER_TRANSACTION);
        TransactionCheckScheduler checks = transactionCheckScheduler();
        Map<Long, String> open = new HashMap<>();
        for (int i = 0; i < 50; i++) {
            String id = sendHalfMessage("m" + i);
            open.put(RecallHandle.decode(id).orElseThrow().delayedMessageTicket(), id);
        }
        advanceTime(TransactionCheckScheduler.FIRST_CHECK_MILLIS);

        List<Long> numbers = List.of();
        for (int i = 0; i < 100 && !open.isEmpty(); i++) {
            numbers = ticketsOfTransactionChecks(dueTransactionChecks(checks, clientReport(List.of("bills"), numbers)));
            assertThat(numbers).hasSizeLessThanOrEqualTo(10);
            numbers.forEach(ticket -> endTransaction(String.valueOf(open.remove(ticket)), COMMIT));
            advanceTime(TransactionCheckScheduler.INTERVAL_MILLIS);
        }

        assertThat(open).isEmpty();
    }

    @Test
    void manyChecksAreSplitIntoBoundedResponses() {
        startScheduler();
        TransactionCheckScheduler checks = transactionCheckScheduler();
        for (int i = 0; i < 2500; i++) {
            sendHalfMessage("m" + i);
        }
        advanceTime(TransactionCheckScheduler.FIRST_CHECK_MILLIS);

        List<Integer> sizes = new ArrayList<>();
        List<Long> numbers = List.of();
        do {
            numbers = ticketsOfTransactionChecks(dueTransactionChecks(checks, clientReport(List.of("bills"), numbers)));
            sizes.add(numbers.size());
        } while (!numbers.isEmpty());

        assertThat(sizes).containsExactly(1000, 1000, 500, 0);
    }

    /** It does not know which of them the last one asked, and asks again. */
    @Test
    void newLeaderChecksTransactionsImmediately() {
        startScheduler();
        TransactionCheckScheduler checks = transactionCheckScheduler();
        sendHalfMessage("a");
        isLeader = false;
        advanceTime(TransactionCheckScheduler.FIRST_CHECK_MILLIS + 3000);
        assertThat(dueTransactionChecks(checks, clientReport(List.of("bills"), List.of())))
                .isEmpty();

        isLeader = true;
        term++;
        assertThat(dueTransactionChecks(checks, clientReport(List.of("bills"), List.of())))
                .hasSize(1);
    }

    /** It says neither which producers it has nor whether they were asked. */
    @Test
    void olderReplicaStillGetsTransactionChecks() {
        startScheduler();
        TransactionCheckScheduler checks = transactionCheckScheduler();
        sendHalfMessage("a");
        advanceTime(TransactionCheckScheduler.FIRST_CHECK_MILLIS);

        assertThat(dueTransactionChecks(checks, ClientReport.newBuilder())).hasSize(1);
        advanceTime(TransactionCheckScheduler.INTERVAL_MILLIS - 1);
        assertThat(dueTransactionChecks(checks, ClientReport.newBuilder().setHeardQuestion(7)))
                .isEmpty();
        advanceTime(1);
        assertThat(dueTransactionChecks(checks, ClientReport.newBuilder())).hasSize(1);
    }

    /** Of a million messages that wait, few may be those of a topic. */
    @Test
    void listingUpcomingMessagesScansABoundedNumber() {
        startScheduler();
        for (int i = 1; i <= 5; i++) {
            sendAndGetRecallHandle("m" + i, i * 1000L);
        }
        long dueMillis = leader.nowMillis.get() + 4000;

        assertThat(listUpcomingMessages(message -> true, 2, 3).messages()).hasSize(2);
        var all = listUpcomingMessages(message -> message.topicId() == 1, 10, 5);
        assertThat(all.messages()).hasSize(5);
        assertThat(all.scanEndMillis()).isEmpty();
        var some = listUpcomingMessages(message -> message.topicId() == 1, 10, 3);
        assertThat(some.messages()).hasSize(3);
        assertThat(some.scanEndMillis()).hasValue(dueMillis);
        assertThat(listUpcomingMessages(message -> message.topicId() == 2, 10, 3)
                        .messages())
                .isEmpty();
    }

    private UpcomingDelayedMessages<Long> listUpcomingMessages(
            Predicate<PendingMessage> filter, int limit, int scanLimit) {
        return UpcomingDelayedMessages.of(leader.pendingTable, filter, PendingMessage::ticket, limit, scanLimit);
    }

    private SendMessageResponse send(String id, long delayMillis) {
        long due = leader.nowMillis.get() + delayMillis;
        return leader.send(sendRequest(textMessage(
                "bills",
                propertiesWithId(id)
                        .setTag("late")
                        .setMessageType(MessageType.DELAY)
                        .setDeliveryTimestamp(
                                Timestamp.newBuilder().setSeconds(due / 1000).setNanos((int) (due % 1000) * 1_000_000)),
                "body of " + id)));
    }

    private String sendAndGetRecallHandle(String id, long delayMillis) {
        SendMessageResponse response = send(id, delayMillis);
        assertOk(response.getStatus());
        return response.getEntries(0).getRecallHandle();
    }

    private RecallMessageResponse recall(String handle) {
        DelayedMessageRecaller call = new DelayedMessageRecaller(
                leader.proposer,
                leader.recallProposer(),
                new TopicAccessChecker(leader.topics, ALLOW_ALL),
                new DelayedMessageAdmission("g1", leader.features, leader.pendingTable, any -> Optional.empty()),
                leader.clock);
        var request =
                RecallMessageRequest.newBuilder().setTopic(resource("bills")).setRecallHandle(handle);
        var handler = LeaderRpcHandler.withRequestParser(
                RecallMessageRequest.parser(), ProducerRpcMethods.recallMessageHandler(call));
        ByteString response = invokeHandler(handler::handle, request.build().toByteString());
        return parse(RecallMessageResponse.parser(), response);
    }

    private List<String> deliveredIds() {
        List<String> ids = new ArrayList<>();
        for (int queueId = 0; queueId < 8; queueId++) {
            for (StoredMessage stored : leader.messages(1, queueId)) {
                Message message = parse(Message.parser(), stored.bytes());
                String id = message.getSystemProperties().getMessageId();
                ids.add(id);
                assertThat(message.getBody().toStringUtf8()).isEqualTo("body of " + id);
            }
        }
        return ids;
    }

    @Test
    void delayedMessageIsDeliveredWhenDueAndNotEarlier() {
        startScheduler();
        sendAndGetRecallHandle("a", 5000);
        sendAndGetRecallHandle("b", 1234);
        assertThat(leader.pendingTable.totals().messages()).isEqualTo(2);

        advanceTime(1233);
        assertThat(deliveredIds()).isEmpty();
        advanceTime(1);
        assertThat(deliveredIds()).containsExactly("b");
        advanceTime(3765);
        assertThat(deliveredIds()).containsExactly("b");
        advanceTime(1);
        assertThat(deliveredIds()).containsExactlyInAnyOrder("a", "b");
        assertThat(leader.pendingTable.totals()).isEqualTo(new PendingMessageTable.Totals(0, 0));
        assertThat(sendAndGetRecallHandle("now", -5)).isEmpty();
        assertThat(deliveredIds()).hasSize(3);
    }

    /** This leader was cut off, and looked past the time of a message that another one took meanwhile. */
    @Test
    void messagesFromASnapshotAreDeliveredWhenTheReplicaLeadsAgain(@TempDir Path snapshot) throws IOException {
        startScheduler();
        sendAndGetRecallHandle("first", 60_000);
        LeaderFixture cutOff = leader;
        leader = new LeaderFixture(new InMemoryStateStore(featureLevel()), cutOff.raft.entries());
        sendAndGetRecallHandle("brought", 1_000);
        leader.store.snapshot(snapshot);
        List<LogEntry> itsLog = leader.raft.entries();
        leader = cutOff;
        leader.commit(new RaiseFeatureLevel(1, Feature.LEVEL_SUPPORTED)); // Its log ends where the snapshot does.
        advanceTime(5_000);

        setLeader(false);
        leader.machine.restore(snapshot);
        leader.raft.replaceLog(itsLog);
        setLeader(true);

        assertThat(deliveredIds()).containsExactly("brought");
    }

    /** A client that does not know that its message was stored sends it again. */
    @Test
    void retriedDelayedMessageIsStoredOnce() {
        startScheduler();
        String first = sendAndGetRecallHandle("a", 5000);
        assertThat(sendAndGetRecallHandle("a", 5000)).isEqualTo(first);
        failOver();
        assertThat(sendAndGetRecallHandle("a", 5000)).isEqualTo(first);

        advanceTime(60_000);
        assertThat(deliveredIds()).containsExactly("a");
    }

    /** Its time was over at the first try, and the clock of the next leader is behind. */
    @Test
    void retriedSendOfAnAlreadyEnqueuedMessageCannotBeRecalled() {
        startScheduler();
        sendAndGetRecallHandle("a", -1);
        sendAndGetRecallHandle("b", -1);

        assertThat(RecallHandle.decode(sendAndGetRecallHandle("b", 5000))
                        .orElseThrow()
                        .delayedMessageTicket())
                .isZero();
        assertThat(recall(sendAndGetRecallHandle("b", 5000)).getStatus().getCode())
                .isEqualTo(Code.NOT_FOUND);
        advanceTime(60_000);
        assertThat(deliveredIds()).containsExactly("a", "b");
    }

    @Test
    void delayedSendRetriedAfterItsDueTimeIsDeduplicatedWithAValidOffset() {
        startScheduler();
        sendAndGetRecallHandle("a", 5000);
        advanceTime(6000);

        assertThat(send("a", -1000).getEntries(0).getOffset()).isZero();
        assertThat(deliveredIds()).containsExactly("a");
    }

    @Test
    void copyOfARecalledMessageIsCanceledWhenItIsDue() {

        startScheduler();
        String first = sendAndGetRecallHandle("a", 600_000);
        advanceTime(300_000);
        String second = sendAndGetRecallHandle("a", 300_000);
        assertThat(second).isNotEqualTo(first);

        assertOk(recall(second).getStatus());
        advanceTime(300_000);

        assertThat(deliveredIds()).hasSize(leader.features.isOn(Feature.RECALL_OF_COPIES) ? 0 : 1);
        assertThat(leader.pendingTable.totals().messages()).isZero();
    }

    @Test
    void recallReportsADefiniteOutcome() {
        startScheduler();
        String early = sendAndGetRecallHandle("early", 1000);
        String late = sendAndGetRecallHandle("late", 3_600_000);
        advanceTime(1000);

        assertThat(recall(early).getStatus().getCode()).isEqualTo(Code.NOT_FOUND);
        assertThat(recall(early).getStatus().getMessage()).contains("was delivered then");
        assertThat(recall(late).getMessageId()).isEqualTo("late");
        failOver();
        assertOk(recall(late).getStatus());
        assertThat(recall("bm9uc2Vuc2U").getStatus().getCode()).isEqualTo(Code.BAD_REQUEST);
        advanceTime(3_700_000);
        assertThat(deliveredIds()).containsExactly("early");
        assertThat(leader.pendingTable.totals().messages()).isZero();

        advanceHours(24);
        assertThat(leader.pendingTable.nextDueTime(0)).isEmpty();
        assertThat(recall(late).getStatus().getCode()).isEqualTo(Code.NOT_FOUND);
    }

    @Test
    void pendingMessagesAreDeletedWithTheirTopic() {
        startScheduler();
        sendAndGetRecallHandle("a", 1000);
        leader.commit(new DeleteTopic(1, "bills"));
        advanceTime(2000);
        assertThat(leader.pendingTable.totals().messages()).isZero();
        assertThat(leader.pendingTable.nextDueTime(0)).isEmpty();
    }

    @Test
    void delaysAreLimitedAndNeedTheFeatureLevel() {
        leader.startAtLevel(Feature.DELAY.level() - 1);
        assertThat(send("a", 1000).getStatus().getMessage()).contains("argosy raft features");
        leader.raiseLevel(featureLevel());
        startScheduler();
        assertThat(send("a", Duration.ofDays(367).toMillis()).getStatus().getCode())
                .isEqualTo(Code.ILLEGAL_DELIVERY_TIME);
        long year = Duration.ofDays(365).toMillis();
        sendAndGetRecallHandle("a", year);
        // The clock is set forward: a look in each second of a year would take a minute.
        leader.nowMillis.addAndGet(year - 5000);
        advanceTime(4999);
        assertThat(deliveredIds()).isEmpty();
        advanceTime(1);
        assertThat(deliveredIds()).containsExactly("a");
    }

    @Test
    void rollbackRecordOfADaysOldTransactionExpires() {
        startScheduler();
        String id = sendHalfMessage("a");
        leader.nowMillis.addAndGet(Duration.ofDays(2).toMillis());
        advanceTime(2000);

        assertThat(endTransaction(id, ROLLBACK)).isEqualTo(Code.OK);
        advanceTime(2000);

        assertThat(leader.pendingTable.nextDueTime(0)).isEmpty();
    }

    /** As on a leader that has taken a snapshot, or whose disk has damaged the entries. */
    @Test
    void unreadableMessageIsDeliveredLaterWithoutBlockingOthers() {
        startScheduler();
        leader.commit(new RaiseFeatureLevel(1, Feature.LEVEL_SUPPORTED));
        sendAndGetRecallHandle("a", 100);
        String transaction = sendHalfMessage("b");
        long lastMissing = leader.raft.status().lastIndex();
        sendAndGetRecallHandle("c", 200);
        leader.raft.makeUnreadableUpTo(lastMissing);
        TransactionCheckScheduler checks = transactionCheckScheduler();
        ClientReport.Builder report = ClientReport.newBuilder();

        advanceTime(TransactionCheckScheduler.FIRST_CHECK_MILLIS);
        assertThat(endTransaction(transaction, COMMIT)).isEqualTo(Code.TOO_MANY_REQUESTS);
        assertThat(dueTransactionChecks(checks, report)).isEmpty();
        assertThat(deliveredIds()).containsExactly("c");

        leader.raft.makeUnreadableUpTo(0);
        advanceTime(TransactionCheckScheduler.INTERVAL_MILLIS);
        assertThat(dueTransactionChecks(checks, report)).hasSize(1);
        assertThat(endTransaction(transaction, COMMIT)).isEqualTo(Code.OK);
        assertThat(deliveredIds()).containsExactlyInAnyOrder("a", "b", "c");
    }

    /** There are more of them than one scan reads, and than may be in flight. */
    @Test
    void unreadableMessagesBlockNeitherDeliveriesNorChecks() {
        startScheduler();
        leader.commit(new RaiseFeatureLevel(1, Feature.LEVEL_SUPPORTED));
        sendHalfMessage("lost");
        long now = leader.nowMillis.get();
        long[] times = new long[33_000];
        Arrays.fill(times, now + TransactionCheckScheduler.FIRST_CHECK_MILLIS - 1);
        CompactBatch batch =
                CompactBatch.of(CompactBatches.command(CompactBatches.pendingBatch(9, 0, 1, times), now, 1));
        leader.raft.makeUnreadableUpTo(leader.commit(new StorePendingBatch(now, "", "bills", batch)));
        sendAndGetRecallHandle("a", TransactionCheckScheduler.FIRST_CHECK_MILLIS);
        sendHalfMessage("b");

        advanceTime(TransactionCheckScheduler.FIRST_CHECK_MILLIS);
        assertThat(deliveredIds()).containsExactly("a");
        assertThat(dueTransactionChecks(transactionCheckScheduler(), ClientReport.newBuilder()))
                .hasSize(1);

        leader.raft.makeUnreadableUpTo(0);
        advanceTime(1000);
        assertThat(leader.pendingTable.totals().messages()).as("the half ones").isEqualTo(2);
    }

    /** Leaders die at any moment, clients recall: each message comes once, or never and its client knows. */
    @ParameterizedTest
    @Seeds(ordinary = 2, longRun = 8)
    void everyDelayedMessageIsDeliveredOnceOrRecalled(int seed) {
        startScheduler();
        Random random = new Random(seed);
        Map<String, String> handles = new HashMap<>();
        List<String> recalled = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            int roll = random.nextInt(10);
            if (roll < 6) {
                String id = "m" + i;
                handles.put(id, sendAndGetRecallHandle(id, 1 + random.nextInt(20_000)));
            } else if (roll < 7 && !handles.isEmpty()) {
                String id = List.copyOf(handles.keySet()).get(random.nextInt(handles.size()));
                boolean wasThere = deliveredIds().contains(id);
                Code code = recall(String.valueOf(handles.get(id))).getStatus().getCode();
                assertThat(code).isEqualTo(wasThere ? Code.NOT_FOUND : Code.OK);
                if (code == Code.OK && !recalled.contains(id)) {
                    recalled.add(id);
                }
            } else if (roll < 8) {
                failOver();
            } else {
                advanceTime(random.nextInt(3000));
            }
        }
        advanceTime(20_000);
        List<String> expected = new ArrayList<>(handles.keySet());
        expected.removeAll(recalled);
        assertThat(deliveredIds()).containsExactlyInAnyOrderElementsOf(expected);
    }

    // ---- leadership ----

    @Override
    public View view() {
        return new View(term, Optional.empty(), isLeader);
    }

    @Override
    public void onChange(Runnable listener) {
        leadershipListeners.add(listener);
    }

    private void setLeader(boolean yes) {
        isLeader = yes;
        term++;
        leadershipListeners.forEach(Runnable::run);
        advanceTime(0);
    }
}
