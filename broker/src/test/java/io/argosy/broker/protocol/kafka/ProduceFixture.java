package io.argosy.broker.protocol.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.leader.core.LeadershipTracker;
import io.argosy.broker.leader.core.ManualTimers;
import io.argosy.broker.metrics.BrokerMetrics;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.raft.RaftRole;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.RoleChange;
import io.argosy.server.listener.ClientConnection;
import io.argosy.server.listener.ClientLimits;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** Producers' connections to a leader with the topics "t" and "other", without sockets or threads. */
abstract class ProduceFixture {
    final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
    final ManualTimers timers = new ManualTimers();
    final ClientLimits limits = ClientLimits.of(1 << 20, 1 << 20, 1000);
    final Queue<Runnable> validatorTasks = new ArrayDeque<>();
    Optional<BrokerError> pinError = Optional.empty();
    private final List<Client> clients = new ArrayList<>();
    KafkaProtocol protocol;

    @BeforeEach
    void start() {
        leader.commit(new CreateTopic(1, "t", 128, Duration.ofDays(30)));
        leader.commit(new CreateTopic(1, "other", 1, Duration.ofDays(30)));
        var self = new ReplicaId(1);
        var leadership = new LeadershipTracker(self);
        leadership.onRoleChanged(new RoleChange(RaftRole.LEADER, 1, Optional.of(self)));
        leadership.onApplied(leader.raft.entries());
        var metadata = new EmbeddedKafkaPort.NoMetadata() {
            @Override
            public Optional<BrokerError> ensurePinned(Caller caller, String topic) {
                return pinError;
            }
        };
        var handlers = new KafkaHandlerTable();
        handlers.add(
                Produce.API,
                new ProduceHandler(leader.recordBatchPublisher(), metadata, leadership, timers, validatorTasks::add));
        var metrics = new BrokerMetrics(new CompositeMeterRegistry(), timers::nanoTime);
        protocol = new KafkaProtocol(
                handlers,
                Optional::empty,
                EmbeddedKafkaPort.noUsers(),
                Runnable::run,
                timers,
                Duration.ofDays(1),
                metrics);
    }

    @AfterEach
    void disconnectReleasesAllMemory() {
        clients.forEach(client -> client.channel.finishAndReleaseAll());
        assertThat(List.of(limits.requestBudget(), limits.responseBudget(), limits.sessionMemoryBudget()))
                .allMatch(budget -> budget.usedBytes() == 0);
    }

    /** Runs all tasks, while the time passes in steps of 100 ms. */
    void run(Duration duration) {
        for (long left = duration.toMillis(); left > 0; left -= 100) {
            settle();
            timers.advance(Duration.ofMillis(100));
        }
        settle();
    }

    void settle() {
        do {
            Optional.ofNullable(validatorTasks.poll()).ifPresent(Runnable::run);
            clients.forEach(client -> client.channel.runPendingTasks());
        } while (!validatorTasks.isEmpty() || clients.stream().anyMatch(client -> client.channel.hasPendingTasks()));
    }

    final class Client {
        final EmbeddedChannel channel = new EmbeddedChannel(
                protocol.handler(ClientConnection.forForwardedClient(limits, "client:1"), Optional.empty()));
        int version = 11;

        Client() {
            clients.add(this);
        }

        /** Sends the requests in one write. */
        Client send(ApiMessage... requests) {
            channel.writeInbound(Unpooled.copiedBuffer(Stream.of(requests)
                    .map(request -> KafkaTestClient.frame(request, version, 7, "test"))
                    .toArray(byte[][]::new)));
            return this;
        }

        /** Takes the responses that have arrived. */
        List<String> responses() {
            settle();
            List<String> responses = new ArrayList<>();
            for (ByteBuf frame = channel.readOutbound(); frame != null; frame = channel.readOutbound()) {
                assertThat(frame.getInt(Integer.BYTES)).isEqualTo(7);
                byte[] body = ByteBufUtil.getBytes(frame.skipBytes(Produce.API.isFlexible(version) ? 9 : 8));
                frame.release();
                responses.add(ProduceHandlerTest.describe(
                        new ProduceResponseData(new ByteBufferAccessor(ByteBuffer.wrap(body)), (short) version)));
            }
            return responses;
        }
    }
}
