package io.argosy.broker.protocol.rocketmq;

import static io.argosy.broker.TestProtos.resource;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.leader.session.TransactionCheckSource;
import io.argosy.proto.v1.ClientReport;
import io.argosy.proto.v1.ProducerQuestion;
import io.argosy.proto.v2.ClientType;
import io.argosy.proto.v2.Publishing;
import io.argosy.proto.v2.RecoverOrphanedTransactionCommand;
import io.argosy.proto.v2.Settings;
import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.wire.testing.LongRun;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The delivery of a leader's transaction checks to a producer that is connected to a replica. */
class TransactionCheckPollerTest {

    private static final int CHECK_COUNT = LongRun.ENABLED ? 20_000 : 4_000;
    private static final int CHECKS_PER_POLL = 1000;

    /** Has many checks, and offers each until a replica reports its delivery, as the leader does. */
    private static final class Source implements TransactionCheckSource {

        final Set<Long> checkedIds = ConcurrentHashMap.newKeySet();
        final AtomicBoolean losesNextResponse = new AtomicBoolean();

        @Override
        public void nextChecks(ClientReport report, Consumer<List<ProducerQuestion>> callback) {
            checkedIds.addAll(report.getAskedList());
            List<ProducerQuestion> next = new ArrayList<>();
            long[] due = LongStream.rangeClosed(1, CHECK_COUNT)
                    .filter(number -> !checkedIds.contains(number))
                    .limit(report.getProducerTopicsList().contains("known") ? CHECKS_PER_POLL : 0)
                    .toArray();
            for (long number : due) {
                next.add(ProducerQuestion.newBuilder()
                        .setNumber(number)
                        .setTopic("known")
                        .setCommand(TelemetryCommand.newBuilder()
                                .setRecoverOrphanedTransactionCommand(RecoverOrphanedTransactionCommand.newBuilder()
                                        .setTransactionId("transaction " + number))
                                .build()
                                .toByteString())
                        .build());
            }
            if (!losesNextResponse.getAndSet(false)) {
                callback.accept(next);
            }
        }
    }

    private static final class Producer implements StreamObserver<TelemetryCommand> {

        final Set<String> checkedIds = ConcurrentHashMap.newKeySet();

        @Override
        public void onNext(TelemetryCommand command) {
            if (command.hasRecoverOrphanedTransactionCommand()) {
                checkedIds.add(command.getRecoverOrphanedTransactionCommand().getTransactionId());
            }
        }

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {}
    }

    /** As fast as it takes them: there may be tens of thousands after an outage, and each is due again every 30 s. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    @Execution(ExecutionMode.CONCURRENT)
    void producerGetsAllStatusChecksOnAnyReplica(int replica) throws Exception {
        FakeBrokerGroup group = new FakeBrokerGroup(FakeBrokerGroup.LONG_LEADER_WAIT);
        SingleReplicaClient client =
                new SingleReplicaClient(group.replica(replica).clientServer.port(), "producer");
        try {
            Source source = new Source();
            // On a busy machine, a follower's poll can time out.
            source.losesNextResponse.set(replica != 1);
            group.replica(1).clientServer.transactionCheckDispatcher().setCheckSource(source);
            group.elect(1);
            Producer producer = connectProducer(client);

            await().until(() -> producer.checkedIds.size() == CHECK_COUNT);
            await().untilAsserted(() -> assertThat(source.checkedIds).hasSize(CHECK_COUNT));
        } finally {
            client.close();
            group.close();
        }
    }

    /** Its other requests go to the leader, so the replica with its stream may receive nothing for minutes. */
    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void producerReceivesChecksWhileItsStreamIsOpen() throws Exception {
        FakeBrokerGroup group = new FakeBrokerGroup(FakeBrokerGroup.LONG_LEADER_WAIT);
        FakeReplica follower = group.replica(2);
        SingleReplicaClient client = new SingleReplicaClient(follower.clientServer.port(), "producer");
        try {
            Producer producer = connectProducer(client);
            await().until(() -> follower.clientServer.telemetry().topics().contains("known"));
            follower.clients.onTermination("producer");

            group.replica(1).clientServer.transactionCheckDispatcher().setCheckSource(new Source());
            group.elect(1);

            await().until(() -> producer.checkedIds.size() == CHECK_COUNT);
        } finally {
            client.close();
            group.close();
        }
    }

    private static Producer connectProducer(SingleReplicaClient client) {
        Producer producer = new Producer();
        client.asyncStub()
                .telemetry(producer)
                .onNext(TelemetryCommand.newBuilder()
                        .setSettings(Settings.newBuilder()
                                .setClientType(ClientType.PRODUCER)
                                .setPublishing(Publishing.newBuilder().addTopics(resource("known"))))
                        .build());
        return producer;
    }
}
