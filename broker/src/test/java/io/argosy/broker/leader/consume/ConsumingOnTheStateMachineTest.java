package io.argosy.broker.leader.consume;

import static io.argosy.broker.BrokerFixtures.ALLOW_ALL;
import static io.argosy.broker.BrokerFixtures.anonymousContext;
import static io.argosy.broker.TestProtos.assertOk;
import static io.argosy.broker.TestProtos.parse;
import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.resource;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.SingleNodeRaft;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.leader.consume.ConsumingFixture.Sink;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.leases.ConsumeConfig;
import io.argosy.broker.leader.leases.ConsumeLoopThread;
import io.argosy.broker.leader.publish.AtomicSendPublisher;
import io.argosy.broker.leader.publish.WriteGate;
import io.argosy.broker.leader.session.ClientLiveness;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.protocol.rocketmq.ProducerRpcMethods;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.group.ConsumerGroupViews;
import io.argosy.broker.state.group.ConsumerGroupViews.QueueView;
import io.argosy.broker.state.queue.QueueReader;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.SendTogetherRequest;
import io.argosy.proto.v1.SendTogetherResponse;
import io.argosy.proto.v1.SettledMessage;
import io.argosy.proto.v1.StoredPlace;
import io.argosy.proto.v2.AckMessageEntry;
import io.argosy.proto.v2.AckMessageRequest;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.raft.LogEntry;
import io.argosy.server.listener.ByteBudget;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Consuming on its own thread, above the real state machine, index and reader. */
class ConsumingOnTheStateMachineTest {

    private final ExecutorService workers = Executors.newFixedThreadPool(2);
    private final BlockingQueue<Throwable> failures = new LinkedBlockingQueue<>();
    private Replica replica = new Replica(new InMemoryStateStore(), List.of());

    @AfterEach
    void stop() {
        replica.consumeService.close();
        workers.shutdownNow();
        assertThat(failures).isEmpty();
    }

    @Test
    void publishReceiveAndAckSurviveACrash() {
        replica.propose(new CreateTopic(1, "topic", 4, Duration.ofDays(3)));
        Sink waiting = replica.receive();

        replica.publish(2, 3);
        replica.publish(3, 40);

        List<Message> messages = new ArrayList<>(awaitResponse(waiting).messages());
        while (messages.size() < 43) {
            messages.addAll(awaitResponse(replica.receive()).messages());
        }
        assertThat(messages.stream()
                        .map(message -> message.getSystemProperties().getMessageId()))
                .doesNotHaveDuplicates()
                .hasSize(43);
        Message first = messages.get(0);
        assertThat(replica.ack(first.getSystemProperties().getReceiptHandle())).isEqualTo(Code.OK);

        replica.crash();

        assertThat(replica.ack(messages.get(1).getSystemProperties().getReceiptHandle()))
                .isEqualTo(Code.OK);
        assertThat(replica.ack(first.getSystemProperties().getReceiptHandle())).isEqualTo(Code.OK);
        ConsumerGroupViews.GroupView view = replica.groupTable.group("g").orElseThrow();
        assertThat(view.queues().stream().mapToLong(QueueView::lag).sum()).isEqualTo(41);
    }

    @Test
    void topicDeletionRemovesProgressAndEndsLongPolls() {
        replica.propose(new CreateTopic(1, "topic", 4, Duration.ofDays(3)));
        replica.publish(0, 1);
        assertThat(replica.ack(awaitResponse(replica.receive()).properties(0).getReceiptHandle()))
                .isEqualTo(Code.OK);
        Sink waiting = replica.receive();

        replica.propose(new DeleteTopic(2, "topic"));

        assertThat(awaitResponse(waiting).receiveStatusCode()).isEqualTo(Code.TOPIC_NOT_FOUND);
        assertThat(replica.groupTable.group("g").orElseThrow().queues()).isEmpty();
    }

    @Test
    void outputIsStoredAtomicallyWithTheAckOfItsInput() {
        replica.propose(new CreateTopic(1, "topic", 1, Duration.ofDays(3)));
        replica.propose(new CreateTopic(1, "bills", 2, Duration.ofDays(3)));
        replica.propose(new CreateTopic(1, "parcels", 1, Duration.ofDays(3)));
        replica.publish(0, 2);
        Sink received = awaitResponse(replica.receive());

        SendTogetherResponse done = replica.sendAtomically("a", received.handle(0));
        SendTogetherResponse repeated = replica.sendAtomically("a", received.handle(0));
        SendTogetherResponse late = replica.sendAtomically("b", received.handle(0));

        assertOk(done.getStatus());
        assertThat(done.getPlacesList()).extracting(StoredPlace::getOffset).containsExactly(0L, 0L, 1L);
        assertThat(replica.throttledTopics).startsWith("bills", "parcels");
        assertThat(repeated).isEqualTo(done);
        assertThat(late.getStatus().getCode()).isEqualTo(Code.INVALID_RECEIPT_HANDLE);
        assertThat(replica.storedCount("bills")).isEqualTo(2);
        assertThat(replica.storedCount("parcels")).isEqualTo(1);
        assertThat(replica.lag()).isEqualTo(1);

        replica.crash();

        assertThat(replica.sendAtomically("a", received.handle(0))).isEqualTo(done);
        assertOk(replica.sendAtomically("c", received.handle(1)).getStatus());
        assertThat(replica.storedCount("parcels")).isEqualTo(2);
        assertThat(replica.lag()).isZero();
    }

    private static Sink awaitResponse(Sink sink) {
        Awaitility.await().until(sink::hasResponse);
        return sink;
    }

    private final class Replica implements LeadershipView, ClientLiveness {

        @Override
        public Optional<Set<MessageFilter>> filters(String group, String topic) {
            return Optional.empty();
        }

        private final InMemoryStateStore store;
        private final SingleNodeRaft raft;
        private final ReplicatedState state;
        private final ConsumerGroupTable groupTable;
        private final ConsumeService consumeService;
        private final View view;
        private final List<String> throttledTopics = new CopyOnWriteArrayList<>();

        Replica(InMemoryStateStore store, List<LogEntry> log) {
            this.store = store;
            state = ReplicatedState.of(store);
            groupTable = state.consumerGroups();
            raft = new SingleNodeRaft(state.machine(), log);
            view = new View(log.size() + 1, Optional.empty(), true);
            consumeService = ConsumeService.start(
                    new ConsumeService.Dependencies(
                            raft,
                            new CommandProposer(raft, state.machine()::result),
                            this,
                            state.topics(),
                            new TopicAccessChecker(state.topics(), ALLOW_ALL),
                            groupTable,
                            this,
                            "127.0.0.1",
                            workers,
                            new ByteBudget(64 << 20, Integer.MAX_VALUE),
                            new LeaderMemoryBudget(64 << 20),
                            state.features()::isOn,
                            Duration.ofDays(3),
                            InstantSource.system()),
                    TestCollaborators.of(state),
                    ConsumeConfig.DEFAULT,
                    state.queues(),
                    new QueueReader(new MessageLog(raft::log), state.topics(), state.queues()),
                    new ConsumeLoopThread("consume", System::nanoTime, failures::add));
        }

        void crash() {
            consumeService.close();
            replica = new Replica(store.crashAndReopen(), raft.entries());
        }

        void propose(Command command) {
            ByteBuffer payload = command.encode();
            raft.propose(payload, LogEntry.crcOf(payload), result -> {});
        }

        void publish(int queueId, int count) {
            List<byte[]> messages = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                messages.add(textMessage("topic", propertiesWithId("M" + queueId + "-" + i), "body " + i)
                        .build()
                        .toByteArray());
            }
            int bytes = messages.stream().mapToInt(message -> message.length).sum();
            PublishBatch.Builder batch =
                    new PublishBatch.Builder(1, queueId, 5, PublishBatch.ClientHash.NONE, count, bytes);
            messages.forEach(message -> batch.add(ByteBuffer.wrap(message), 0, message.length, 0));
            propose(batch.build());
        }

        Sink receive() {
            Sink sink = new Sink();
            GrpcCalls.receiveMessage(consumeService)
                    .handle(context(), ConsumingFixture.pushRequest("g").build().toByteString(), sink);
            return sink;
        }

        Code ack(String handle) {
            Sink sink = new Sink();
            AckMessageRequest request = AckMessageRequest.newBuilder()
                    .setGroup(resource("g"))
                    .setTopic(resource("topic"))
                    .addEntries(AckMessageEntry.newBuilder().setReceiptHandle(handle))
                    .build();
            GrpcCalls.ackMessage(consumeService).handle(context(), request.toByteString(), sink);
            return awaitResponse(sink).ackResponse().getStatus().getCode();
        }

        /** Two bills and a parcel, made of the message with that handle. */
        SendTogetherResponse sendAtomically(String id, String handle) {
            SendTogetherRequest request = SendTogetherRequest.newBuilder()
                    .addMessages(outputMessage("bills", id + 1))
                    .addMessages(outputMessage("parcels", id + 2))
                    .addMessages(outputMessage("bills", id + 3))
                    .addAllQueueIds(List.of(1, -1, 1))
                    .addSettled(SettledMessage.newBuilder()
                            .setGroup("g")
                            .setTopic("topic")
                            .setReceiptHandle(handle))
                    .build();
            CommandProposer proposer = new CommandProposer(raft, state.machine()::result);
            WriteGate gate = new WriteGate() {
                @Override
                public Optional<String> rejectionReason() {
                    return Optional.empty();
                }

                @Override
                public void respondWithThrottling(int topicId, int sizeBytes, Runnable response) {
                    throttledTopics.add(state.topics().nameOf(topicId));
                    response.run();
                }
            };
            var resolver = LeaderFixture.topicResolver(
                    proposer, state, TopicCatalog.AutoCreate.DEFAULT, gate, InstantSource.system());
            AtomicSendPublisher call = new AtomicSendPublisher(
                    proposer, resolver, state.features(), consumeService.ackClaimer(), InstantSource.system());
            Sink sink = new Sink();
            ProducerRpcMethods.atomicSendHandler(call).handle(context(), request, sink);
            return parse(
                    SendTogetherResponse.parser(), awaitResponse(sink).responses.get(0));
        }

        private static Message outputMessage(String topic, String id) {
            return textMessage(topic, propertiesWithId(id), "made of it").build();
        }

        long storedCount(String topic) {
            TopicView view = state.topics().topic(topic).orElseThrow();
            return IntStream.range(0, view.queueCount())
                    .mapToLong(queue -> state.queues().maxOffset(view.topicId(), queue))
                    .sum();
        }

        long lag() {
            return groupTable.group("g").orElseThrow().queues().stream()
                    .mapToLong(QueueView::lag)
                    .sum();
        }

        private CallContext context() {
            return anonymousContext("c", "JAVA", "5.2.0", "", "grpc", System.nanoTime() + 60_000_000_000L);
        }

        @Override
        public View view() {
            return view;
        }

        @Override
        public void onChange(Runnable listener) {}

        @Override
        public boolean alive(String clientId) {
            return true;
        }

        @Override
        public void onDisconnected(Consumer<String> listener) {}

        @Override
        public void onDeparted(Consumer<String> listener) {}
    }
}
