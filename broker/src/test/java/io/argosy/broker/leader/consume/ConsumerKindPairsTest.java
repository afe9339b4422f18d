package io.argosy.broker.leader.consume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ConsumerOffsetApi;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.GroupError;
import io.argosy.broker.api.GroupMembershipApi.WatchRequest;
import io.argosy.broker.api.PullByOffsetApi.PullMode;
import io.argosy.broker.api.PullByOffsetApi.PullRequest;
import io.argosy.broker.api.PullByOffsetApi.PullResult;
import io.argosy.broker.api.RawFilterExpression;
import io.argosy.broker.leader.group.ConsumerKind;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.group.UpdateConsumerProgress.QueueChange;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.proto.v1.ConsumerMode;
import io.argosy.proto.v2.Code;
import io.argosy.server.session.ClientActivityListener.TopicSubscription;
import io.argosy.server.session.ClientKind;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A second consumer arrives while a first one reads the same topic for the same consumer group. */
final class ConsumerKindPairsTest extends ConsumerProtocolFixture {

    /** The first two are Kafka's group protocols. */
    enum Kind {
        CLASSIC,
        KIP_848,
        REMOTING,
        PULL,
        LEASE
    }

    enum Result {
        READS,
        GETS_NOTHING,
        MUST_RETRY,
        REJECTED
    }

    @ParameterizedTest
    @CsvSource({
        // first, second, before a failover and once the first has reconnected, in between
        "CLASSIC,  CLASSIC,  READS,        READS",
        "CLASSIC,  KIP_848,  MUST_RETRY,   MUST_RETRY",
        "CLASSIC,  REMOTING, REJECTED,     REJECTED",
        "CLASSIC,  PULL,     REJECTED,     REJECTED",
        "CLASSIC,  LEASE,    REJECTED,     REJECTED",
        "KIP_848,  CLASSIC,  MUST_RETRY,   MUST_RETRY",
        "KIP_848,  KIP_848,  READS,        READS",
        "KIP_848,  REMOTING, REJECTED,     REJECTED",
        "KIP_848,  PULL,     REJECTED,     REJECTED",
        "KIP_848,  LEASE,    REJECTED,     REJECTED",
        "REMOTING, CLASSIC,  REJECTED,     MUST_RETRY",
        "REMOTING, KIP_848,  REJECTED,     MUST_RETRY",
        "REMOTING, REMOTING, READS,        READS",
        "REMOTING, PULL,     READS,        READS",
        "REMOTING, LEASE,    GETS_NOTHING, READS",
        "PULL,     CLASSIC,  REJECTED,     MUST_RETRY",
        "PULL,     KIP_848,  REJECTED,     MUST_RETRY",
        "PULL,     REMOTING, READS,        READS",
        "PULL,     PULL,     READS,        READS",
        "PULL,     LEASE,    READS,        READS",
        "LEASE,    CLASSIC,  REJECTED,     MUST_RETRY",
        "LEASE,    KIP_848,  REJECTED,     MUST_RETRY",
        "LEASE,    REMOTING, READS,        READS",
        "LEASE,    PULL,     READS,        READS",
        "LEASE,    LEASE,    READS,        READS"
    })
    void firstKindDecidesWhetherTheSecondMayRead(
            Kind first, Kind second, Result whileConnected, Result beforeReconnection) {
        connect(first);
        storeProgress(first);
        assertThat(read(second)).as("before the failover").isEqualTo(whileConnected);

        ClientRegistry formerClients = clients;
        failOver();
        assertThat(read(second)).as("before the first has reconnected").isEqualTo(beforeReconnection);

        connect(first);
        assertThat(read(second)).as("after the first has reconnected").isEqualTo(whileConnected);

        // The fixture checks that all memory is free in the end.
        loop.advance(ClientRegistry.EXPIRY);
        List.of(formerClients, clients).forEach(ClientRegistry::expire);
    }

    @ParameterizedTest
    @EnumSource(names = {"CLASSIC", "KIP_848", "REMOTING", "PULL"})
    void consumerByOffsetIsRejectedWhileItWouldSkipUnacknowledgedMessagesBetweenGaps(Kind kind) {
        int topicId = leader.topics.topic("orders").orElseThrow().topicId();
        publish(QUEUE.queueId(), 3);
        var queue = new GroupQueueKey("g", topicId, QUEUE.queueId());
        commit(queue, new ProgressChange.Opened(0));
        commit(queue, new ProgressChange.Acked(1, 1));
        var gapEnd = new DeleteBefore.StartOffset(topicId, QUEUE.queueId(), 2);
        leader.commit(new DeleteBefore(1, List.of(gapEnd), DeleteBefore.Cause.ACKNOWLEDGED));

        assertThat(read(kind)).isEqualTo(Result.REJECTED);
        assertThatNoException().isThrownBy(() -> admit(ConsumerKind.LEASE));

        commit(queue, new ProgressChange.OffsetReset(0, 1));
        assertThatThrownBy(() -> admit(ConsumerKind.REMOTING))
                .hasMessageContaining("argosy group seek --queue " + QUEUE.queueId() + " --to-offset 2 g orders");

        commit(queue, new ProgressChange.Acked(0, 2));
        assertThatNoException().isThrownBy(() -> admit(ConsumerKind.REMOTING));
    }

    private void admit(ConsumerKind kind) {
        consumeService.groups().admit(client("second", ""), kind, "g", List.of("orders"));
    }

    private void commit(GroupQueueKey queue, ProgressChange change) {
        leader.commit(new UpdateConsumerProgress(1, List.of("g"), List.of(new QueueChange(queue, change))));
    }

    /** Kafka members are in the log, so they need not reconnect. */
    private void connect(Kind kind) {
        if (kind == Kind.CLASSIC || kind == Kind.KIP_848) {
            return;
        }
        clients.onActivity("first", kind == Kind.LEASE ? ClientKind.PUSH_CONSUMER : ClientKind.PULL_CONSUMER, "g");
        clients.onSubscriptions("first", List.of(new TopicSubscription("orders", false, "*")));
        if (kind == Kind.REMOTING) {
            var request = new WatchRequest(
                    "g",
                    "first",
                    "1",
                    List.of(),
                    List.of("orders"),
                    List.of(),
                    ConsumerMode.getDefaultInstance(),
                    1,
                    "",
                    Duration.ZERO,
                    "");
            remoting.watch(client("first", ""), request, new Reply<>());
            timers.advance(Duration.ZERO);
        }
        consumeService.groups().replicateConsumeModes();
    }

    private void storeProgress(Kind kind) {
        switch (kind) {
            case CLASSIC -> stabilize(new Client("first"));
            case KIP_848 -> settle(new Member("first"));
            case LEASE -> acknowledge(receiveOne().messages().get(0));
            case REMOTING, PULL -> {
                var queue = new ConsumerOffsetApi.GroupQueue("g", QUEUE, kind == Kind.REMOTING);
                consumeService.offsets().commit(client("first", ""), queue, 1, new Reply<>());
                loop.runUntilIdle();
            }
        }
    }

    private Result read(Kind kind) {
        return switch (kind) {
            case CLASSIC -> resultOfJoin(new Client("second").join().outcome);
            case KIP_848 -> resultOfJoin(new Member("second").heartbeat());
            case REMOTING -> pull(PullMode.REMOTING_CONSUMER);
            case PULL -> pull(PullMode.CONSUMER);
            case LEASE ->
                Objects.requireNonNull(Map.of(
                                Code.OK,
                                Result.READS,
                                Code.MESSAGE_NOT_FOUND,
                                Result.GETS_NOTHING,
                                Code.FORBIDDEN,
                                Result.REJECTED)
                        .get(receiveOne().receiveStatusCode()));
        };
    }

    private static Result resultOfJoin(Object outcome) {
        // An admitted classic member waits for the others to join again.
        return Objects.requireNonNull(Map.<Object, Result>of(
                        OK,
                        Result.READS,
                        WAITING,
                        Result.READS,
                        ErrorCode.HA_NOT_AVAILABLE,
                        Result.MUST_RETRY,
                        GroupError.Reason.OTHER_PROTOCOL,
                        Result.MUST_RETRY,
                        GroupError.Reason.INCOMPATIBLE_PROTOCOL,
                        Result.REJECTED)
                .get(outcome));
    }

    private Result pull(PullMode mode) {
        var request = new PullRequest("g", QUEUE, 0, RawFilterExpression.ALL, 1, Duration.ZERO, mode);
        try {
            Reply<PullResult> reply =
                    call((context, done) -> consumeService.pulls().pull(context, request, done));
            return reply.result().messages().isEmpty() ? Result.GETS_NOTHING : Result.READS;
        } catch (BrokerError error) {
            assertThat(error.code()).isEqualTo(ErrorCode.FORBIDDEN);
            return Result.REJECTED;
        }
    }

    private ConsumingFixture.Sink receiveOne() {
        var sink = receiveFrom(
                "orders",
                client("grpc-java"),
                ConsumingFixture.receiveRequest("g").setBatchSize(1));
        if (!sink.hasResponse()) {
            advanceTime(5);
        }
        return sink;
    }
}
