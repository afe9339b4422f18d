package io.argosy.broker.simulation.leader;

import static io.argosy.broker.TestProtos.resource;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import io.argosy.broker.simulation.checker.SentMessage;
import io.argosy.proto.v1.EndTransactionsRequest;
import io.argosy.proto.v1.EndTransactionsResponse;
import io.argosy.proto.v1.FailedEnd;
import io.argosy.proto.v1.ProduceOutcome;
import io.argosy.proto.v1.ProduceRequest;
import io.argosy.proto.v1.ProduceResponse;
import io.argosy.proto.v1.TicketRun;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.EndTransactionRequest;
import io.argosy.proto.v2.EndTransactionResponse;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.RecallMessageRequest;
import io.argosy.proto.v2.RecallMessageResponse;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.proto.v2.SendResultEntry;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.wire.batch.RecallHandleCodec;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * Sends one message after the other, each up to three times under one id; later it ends its transactions and recalls,
 * or forgets to.
 */
final class Producer extends ClientProcess {

    private static final long RPC_TIMEOUT_NANOS = 3 * VirtualTime.SECOND;
    private static final long MINUTE_NANOS = 60 * VirtualTime.SECOND;
    private static final long RACING_REQUEST_JITTER_NANOS = 10 * VirtualTime.MILLI;
    private static final int ATTEMPTS_MAX = 3;

    /** The producer's action after a message is stored. */
    enum FollowUp {
        NOTHING,
        COMMIT,
        ROLL_BACK,
        /** And once more, up to 23 hours later. */
        ROLL_BACK_AGAIN,
        /** After ten minutes, and again a little later; until then it does not know the answer. */
        COMMIT_LATE,
        /** It answers when it is asked. */
        FORGET,
        RECALL,
        /** Recalls the message within half a second of its delivery time. */
        RECALL_WHEN_DUE,
        /** Commits, and at about the same time rolls back or recalls the message by its transaction id. */
        END_BOTH_WAYS
    }

    /**
     * The messages of one request.
     *
     * @param acceptedIds the messages that an attempt stored while the broker rejected others
     * @param unknownOutcomeIds the messages that an attempt may have stored
     */
    private record Task(
            List<SentMessage> messages, FollowUp followUp, Set<String> acceptedIds, Set<String> unknownOutcomeIds) {}

    private final Deque<Task> tasks = new ArrayDeque<>();
    private final Map<String, Integer> queueCountsByTopic = new HashMap<>();
    private final Set<String> undecidedTransactionIds = new HashSet<>();
    private boolean busy;

    Producer(BrokerSimulation simulation, String name, SplittableRandom random) {
        super(simulation, name, random);
    }

    @Override
    String language() {
        return "JAVA";
    }

    @Override
    void register(BrokerProcess replica) {}

    void send(List<SentMessage> sent, FollowUp then) {
        tasks.add(new Task(sent, then, new HashSet<>(), new HashSet<>()));
        if (!busy) {
            sendNext();
        }
    }

    @Override
    void start() {
        super.start();
        refreshRoutes();
    }

    /** Again every half minute. */
    private void refreshRoutes() {
        queueCountsByTopic.clear();
        schedule(30 * VirtualTime.SECOND, this::refreshRoutes);
    }

    private void sendNext() {
        Task task = tasks.poll();
        busy = task != null;
        if (task != null) {
            simulation.checker().sends(task.messages);
            SentMessage first = task.messages.get(0);
            if (MultiQueueSend.supportsMessage(first)) {
                sendMultiQueue(task, MultiQueueSend.request(task.messages, this::queueOf), 1);
            } else if (PendingBatchSend.supportsMessage(first)) {
                attemptSend(task, PendingBatchSend.request(simulation, task.messages, queueOf(first)), 1);
            } else {
                attemptSend(task, 1);
            }
        }
    }

    /** Resends the same bytes. The connection also retries, so an error says nothing about earlier attempts. */
    private void attemptSend(Task task, ProduceRequest batch, int tries) {
        Runnable again = () -> {
            if (tries < ATTEMPTS_MAX) {
                schedule(random.nextLong(VirtualTime.SECOND), () -> attemptSend(task, batch, tries + 1));
            } else {
                retryAfterUnknownOutcome(task, tries);
            }
        };
        call(
                PendingBatchSend.METHOD,
                batch,
                ProduceOutcome.parser(),
                RPC_TIMEOUT_NANOS,
                responses -> {
                    // Some answers are lost.
                    if (responses.get(0).getCode() == Code.OK_VALUE && random.nextInt(6) != 0) {
                        sendPendingBatch(task, responses.get(0));
                        sendNext();
                    } else {
                        again.run();
                    }
                },
                again);
    }

    /** Retries all batches until one response acknowledges all of them. */
    private void sendMultiQueue(Task task, ProduceRequest batches, int tries) {
        Runnable again = () -> {
            if (tries < ATTEMPTS_MAX) {
                schedule(random.nextLong(VirtualTime.SECOND), () -> sendMultiQueue(task, batches, tries + 1));
            } else {
                retryAfterUnknownOutcome(task, tries);
            }
        };
        call(
                MultiQueueSend.METHOD,
                batches.toBuilder().setCorrelation(tries).build(),
                ProduceResponse.parser(),
                RPC_TIMEOUT_NANOS,
                responses -> {
                    List<ProduceOutcome> outcomes = responses.get(0).getOutcomesList();
                    boolean allStored = outcomes.size() == task.messages.size()
                            && outcomes.stream().allMatch(outcome -> outcome.getCode() == Code.OK_VALUE);
                    // Some responses are lost.
                    if (!allStored || random.nextInt(4) == 0) {
                        again.run();
                        return;
                    }
                    for (int i = 0; i < outcomes.size(); i++) {
                        simulation
                                .checker()
                                .onStored(
                                        task.messages.get(i).id(),
                                        outcomes.get(i).getBaseOffset());
                    }
                    sendNext();
                },
                again);
    }

    private void sendPendingBatch(Task task, ProduceOutcome stored) {
        boolean together = task.followUp == FollowUp.COMMIT || task.followUp == FollowUp.ROLL_BACK;
        for (int i = 0; i < task.messages.size(); i++) {
            SentMessage sent = task.messages.get(i);
            simulation.checker().onStored(sent.id(), -1);
            String handle = RecallHandleCodec.encode(
                    "g1",
                    stored.getTopicId(),
                    PendingBatchSend.dueMillis(simulation, sent),
                    stored.getBaseOffset() + i,
                    sent.id());
            SendResultEntry entry = SendResultEntry.newBuilder()
                    .setTransactionId(handle)
                    .setRecallHandle(handle)
                    .build();
            if (!together) {
                schedule(random.nextLong(2 * VirtualTime.SECOND), () -> runFollowUp(sent, task.followUp, entry));
            } else if (random.nextInt(3) == 0) {
                // Another thread ends one of them at about the same time, either way.
                schedule(
                        random.nextLong(VirtualTime.SECOND / 2),
                        () -> endTransaction(sent, handle, random.nextBoolean()));
            }
        }
        if (together) {
            TicketRun run = TicketRun.newBuilder()
                    .setTopicId(stored.getTopicId())
                    .setFirstTicket(stored.getBaseOffset())
                    .setCount(task.messages.size())
                    .setCommit(task.followUp == FollowUp.COMMIT)
                    .build();
            schedule(random.nextLong(VirtualTime.SECOND), () -> {
                task.messages.forEach(
                        sent -> simulation.checker().onTransactionEndRequested(sent.id(), run.getCommit()));
                tryEndTransaction(task.messages, run);
            });
        }
    }

    private void tryEndTransaction(List<SentMessage> sent, TicketRun run) {
        Runnable again = () -> schedule(VirtualTime.SECOND, () -> tryEndTransaction(sent, run));
        call(
                "EndTransactions",
                EndTransactionsRequest.newBuilder()
                        .setBrokerGroup("g1")
                        .addRuns(run)
                        .build(),
                EndTransactionsResponse.parser(),
                RPC_TIMEOUT_NANOS,
                responses -> {
                    if (responses.get(0).getStatus().getCode() != Code.OK
                            || responses.get(0).getFailuresList().stream()
                                    .anyMatch(end -> end.getStatus().getCode() == Code.TOO_MANY_REQUESTS)) {
                        again.run();
                        return;
                    }
                    List<Integer> failed = responses.get(0).getFailuresList().stream()
                            .map(FailedEnd::getNumber)
                            .toList();
                    for (int i = 0; i < sent.size(); i++) {
                        simulation.checker().onTransactionEnded(sent.get(i).id(), run.getCommit(), !failed.contains(i));
                    }
                },
                again);
    }

    private void attemptSend(Task task, int tries) {
        call(
                "SendMessage",
                SendMessageRequest.newBuilder()
                        .addAllMessages(
                                task.messages.stream().map(this::message).toList())
                        .build(),
                SendMessageResponse.parser(),
                RPC_TIMEOUT_NANOS,
                responses -> {
                    SendMessageResponse response = responses.get(0);
                    Code code = response.getStatus().getCode();
                    if (code == Code.OK) {
                        for (int i = 0; i < task.messages.size(); i++) {
                            SentMessage sent = task.messages.get(i);
                            SendResultEntry entry = response.getEntries(i);
                            simulation.checker().onStored(sent.id(), entry.getOffset());
                            schedule(
                                    random.nextLong(2 * VirtualTime.SECOND),
                                    () -> runFollowUp(sent, task.followUp, entry));
                        }
                        sendNext();
                    } else if (code == Code.PROXY_TIMEOUT) {
                        retryAfterUnknownOutcome(task, tries);
                    } else {
                        if (code == Code.TOO_MANY_REQUESTS) {
                            simulation
                                    .checker()
                                    .onThrottled(
                                            task.messages.get(0).topic(),
                                            response.getStatus().getMessage());
                        }
                        if (code == Code.MULTIPLE_RESULTS) {
                            recordPartialResults(task, response);
                        }
                        retry(task, tries);
                    }
                },
                () -> retryAfterUnknownOutcome(task, tries));
    }

    private void recordPartialResults(Task task, SendMessageResponse response) {
        for (int i = 0; i < response.getEntriesCount(); i++) {
            SendResultEntry entry = response.getEntries(i);
            String id = task.messages.get(i).id();
            if (entry.getStatus().getCode() == Code.OK) {
                task.acceptedIds.add(id);
                simulation.checker().onStored(id, entry.getOffset());
            } else if (entry.getStatus().getCode() == Code.PROXY_TIMEOUT) {
                task.unknownOutcomeIds.add(id);
            }
        }
    }

    private void retryAfterUnknownOutcome(Task task, int tries) {
        task.messages.forEach(sent -> task.unknownOutcomeIds.add(sent.id()));
        retry(task, tries);
    }

    private void retry(Task task, int tries) {
        if (tries < ATTEMPTS_MAX) {
            schedule(random.nextLong(VirtualTime.SECOND), () -> attemptSend(task, tries + 1));
            return;
        }
        for (SentMessage sent : task.messages) {
            if (task.acceptedIds.contains(sent.id())) {
                continue;
            }
            if (task.unknownOutcomeIds.contains(sent.id())) {
                simulation.checker().onSendOutcomeUnknown(sent.id());
            } else {
                simulation.checker().onSendRejected(sent.id());
            }
        }
        sendNext();
    }

    private int queueOf(SentMessage sent) {
        return Math.floorMod(
                sent.id().hashCode(), queueCountsByTopic.computeIfAbsent(sent.topic(), simulation::queueCountOf));
    }

    private Message message(SentMessage sent) {
        SystemProperties.Builder system =
                SystemProperties.newBuilder().setMessageId(sent.id()).setMessageType(MessageType.NORMAL);
        // It takes one of the queues that it knows of, and the same one at each try.
        system.setQueueId(queueOf(sent));
        if (!sent.tag().isEmpty()) {
            system.setTag(sent.tag());
        }
        if (!sent.messageGroup().isEmpty()) {
            system.setMessageGroup(sent.messageGroup()).setMessageType(MessageType.FIFO);
        }
        if (sent.dueMillis() > 0) {
            long at = simulation.timeOfDayMillis(sent.dueMillis());
            system.setMessageType(MessageType.DELAY)
                    .setDeliveryTimestamp(
                            Timestamp.newBuilder().setSeconds(at / 1000).setNanos((int) (at % 1000) * 1_000_000));
        }
        if (sent.isHalfMessage()) {
            system.setMessageType(MessageType.TRANSACTION);
        }
        if (sent.priority() >= 0) {
            system.setMessageType(MessageType.PRIORITY).setPriority(sent.priority());
        }
        return Message.newBuilder()
                .putAllUserProperties(sent.userProperties())
                .setTopic(resource(sent.topic()))
                .setSystemProperties(system)
                .setBody(ByteString.copyFromUtf8(
                        sent.id() + " ".repeat(simulation.script().bodyPaddingBytes())))
                .build();
    }

    private void runFollowUp(SentMessage sent, FollowUp then, SendResultEntry stored) {
        switch (then) {
            case NOTHING, FORGET -> {}
            case COMMIT -> endTransaction(sent, stored.getTransactionId(), true);
            case COMMIT_LATE -> {
                Runnable commit = () -> endTransaction(sent, stored.getTransactionId(), true);
                undecidedTransactionIds.add(sent.id());
                schedule(10 * MINUTE_NANOS + random.nextLong(MINUTE_NANOS), () -> {
                    undecidedTransactionIds.remove(sent.id());
                    commit.run();
                    schedule(random.nextLong(MINUTE_NANOS), commit);
                });
            }
            case ROLL_BACK -> endTransaction(sent, stored.getTransactionId(), false);
            case ROLL_BACK_AGAIN -> {
                endTransaction(sent, stored.getTransactionId(), false);
                schedule(
                        random.nextLong(23 * 60) * MINUTE_NANOS,
                        () -> endTransaction(sent, stored.getTransactionId(), false));
            }
            case RECALL_WHEN_DUE ->
                schedule(
                        (sent.dueMillis() - simulation.time().millis() - 500 + random.nextLong(600))
                                * VirtualTime.MILLI,
                        () -> recall(sent, stored.getRecallHandle()));
            case END_BOTH_WAYS -> {
                String transaction = stored.getTransactionId();
                schedule(random.nextLong(RACING_REQUEST_JITTER_NANOS), () -> endTransaction(sent, transaction, true));
                schedule(random.nextLong(RACING_REQUEST_JITTER_NANOS), () -> {
                    if (random.nextBoolean()) {
                        endTransaction(sent, transaction, false);
                    } else {
                        simulation.checker().onTransactionEndRequested(sent.id(), false);
                        tryToRecall(
                                sent,
                                transaction,
                                granted -> simulation.checker().onTransactionEnded(sent.id(), false, granted));
                    }
                });
            }
            case RECALL -> {
                // Of several that wait together, one is recalled and the others are delivered.
                if (sent.id().hashCode() % 2 == 0) {
                    recall(sent, stored.getRecallHandle());
                }
            }
        }
    }

    boolean isTransactionDecided(String id) {
        return !undecidedTransactionIds.contains(id);
    }

    /** Again until the answer is known: that may be told as often as anybody likes. */
    void endTransaction(SentMessage sent, String transaction, boolean commit) {
        simulation.checker().onTransactionEndRequested(sent.id(), commit);
        tryEndTransaction(sent, transaction, commit);
    }

    private void tryEndTransaction(SentMessage sent, String transaction, boolean commit) {
        Runnable again = () -> schedule(VirtualTime.SECOND, () -> tryEndTransaction(sent, transaction, commit));
        call(
                "EndTransaction",
                EndTransactionRequest.newBuilder()
                        .setTopic(resource(sent.topic()))
                        .setMessageId(sent.id())
                        .setTransactionId(transaction)
                        .setResolution(
                                commit
                                        ? io.argosy.proto.v2.TransactionResolution.COMMIT
                                        : io.argosy.proto.v2.TransactionResolution.ROLLBACK)
                        .build(),
                EndTransactionResponse.parser(),
                RPC_TIMEOUT_NANOS,
                responses -> {
                    Code code = responses.get(0).getStatus().getCode();
                    if (code == Code.OK || code == Code.INVALID_TRANSACTION_ID) {
                        simulation.checker().onTransactionEnded(sent.id(), commit, code == Code.OK);
                    } else {
                        again.run();
                    }
                },
                again);
    }

    private void recall(SentMessage sent, String handle) {
        simulation.checker().onRecallRequested(sent.id());
        tryToRecall(sent, handle, granted -> simulation.checker().onRecalled(sent.id(), granted));
    }

    private void tryToRecall(SentMessage sent, String handle, Consumer<Boolean> granted) {
        Runnable again = () -> schedule(VirtualTime.SECOND, () -> tryToRecall(sent, handle, granted));
        call(
                "RecallMessage",
                RecallMessageRequest.newBuilder()
                        .setTopic(resource(sent.topic()))
                        .setRecallHandle(handle)
                        .build(),
                RecallMessageResponse.parser(),
                RPC_TIMEOUT_NANOS,
                responses -> {
                    Code code = responses.get(0).getStatus().getCode();
                    if (code == Code.OK || code == Code.NOT_FOUND) {
                        granted.accept(code == Code.OK);
                    } else {
                        again.run();
                    }
                },
                again);
    }
}
