package io.argosy.broker.leader.consume;

import static io.argosy.broker.api.GroupError.Reason.INCOMPATIBLE_PROTOCOL;
import static io.argosy.broker.api.GroupError.Reason.NO_GENERATION;
import static io.argosy.broker.api.GroupError.Reason.REBALANCING;
import static io.argosy.broker.api.GroupError.Reason.UNKNOWN_MEMBER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.TestSettings;
import io.argosy.broker.api.ConsumerOffsetApi;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.GroupCoordinatorApi.Offsets;
import io.argosy.broker.api.GroupError.Reason;
import io.argosy.broker.api.PartitionName;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.retention.TrimFixture;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.state.command.ConfigureConsumerGroup;
import io.argosy.broker.state.command.ConsumerGroupSettings.StartPosition;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.MarkRestored;
import io.argosy.broker.state.command.RestoreOrPurgeDeleted;
import io.argosy.broker.state.command.UndoWindow;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.GroupGeneration;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.proto.v2.Code;
import io.argosy.server.session.ClientActivityListener.TopicSubscription;
import io.argosy.server.session.ClientKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class GroupOffsetsTest extends GroupCoordinatorFixture {
    private final Client a = new Client("a");
    private final Client b = new Client("b");

    private void seek(long offset) {
        consumeService.admin().seek("g", 1, ConsumerGroupAdmin.ResetMode.SEEK, Map.of(1, offset), outcome -> {});
        loop.runUntilIdle();
    }

    private boolean deleteGroup() {
        List<Outcome<?>> outcomes = new ArrayList<>();
        consumeService.admin().deleteGroup("g", Long.MAX_VALUE, outcomes::add);
        loop.runUntilIdle();
        return outcomes.get(0).isDone();
    }

    private static CommittedOffset at(long offset) {
        return new CommittedOffset(offset, "");
    }

    @Test
    void validQueuesOfACommitShareOneEntry() {
        a.commit(1); // The first commit also records that the consumer group uses Kafka.
        int entries = leader.raft.entries().size();
        var valid = Map.of(new PartitionName("orders", 0), at(0), PARTITION, new CommittedOffset(4, "größe"));
        var all = new HashMap<>(valid);
        List<PartitionName> unknown =
                List.of(new PartitionName("orders", 2), new PartitionName("orders", -1), new PartitionName("none", 0));
        unknown.forEach(queue -> all.put(queue, at(1)));
        assertThat(a.commit(all).result()).containsOnlyKeys(unknown);
        assertThat(a.commit(Map.of(PARTITION, new CommittedOffset(5, "m".repeat(4097))))
                        .result())
                .containsOnlyKeys(PARTITION);
        assertThat(leader.raft.entries()).hasSize(entries + 1);
        assertThat(lookUp().result().offsets()).isEqualTo(valid);
        assertThat(lag()).isEqualTo(6);
    }

    /** These are aiokafka's requests. */
    @Test
    void memberThatARestoreRemovedCannotCommitWithoutItsGeneration() {
        Client member = new Client("member");
        stabilize(member);
        leader.commit(new MarkRestored(loop.millis(), 1000, Optional.empty()));
        failOver();
        Client withoutGeneration = new Client("member");

        assertThat(member.heartbeat()).isEqualTo(Reason.UNKNOWN_MEMBER);
        assertThat(withoutGeneration.commit(8).outcome).isEqualTo(Reason.UNKNOWN_MEMBER);

        advanceTime(60);
        assertThat(withoutGeneration.commit(8).outcome).isEqualTo(OK);
    }

    /** KafkaJS commits -2 or -1 to start again at the beginning or the end. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void everyCommitIsReadBackAfterAFailover(boolean hadLeases) {
        if (hadLeases) {
            acknowledge(receive(false).messages().get(3));
        }
        for (CommittedOffset offset : List.of(new CommittedOffset(2, "m"), at(2), at(-2), at(Long.MAX_VALUE), at(0))) {
            a.commit(Map.of(PARTITION, offset));
            for (int i = 0; i < 2; i++) {
                failOver();
                assertThat(committed()).contains(offset);
                assertThat(lag()).isBetween(0L, 10L);
            }
        }
        assertThat(lag()).isEqualTo(10);
    }

    @Test
    void commitBelowAnOffsetResetTakesEffect() {
        a.commit(Map.of(PARTITION, new CommittedOffset(1, "m")));
        seek(8);
        assertThat(committed()).contains(at(8));
        a.commit(3);
        assertThat(committed()).contains(at(3));
        assertThat(lag()).isEqualTo(7);
    }

    @Test
    void onlyCurrentOwnersCommit() {
        stabilize(a);
        assertThat(b.commit(1).outcome).isEqualTo(UNKNOWN_MEMBER);
        b.join();
        assertThat(a.commit(2).outcome).isEqualTo(OK);
        advanceTime(SESSION_SECONDS);
        assertThat(b.commit(3).outcome).isEqualTo(REBALANCING);
        assertThat(a.commit(4).outcome).isEqualTo(UNKNOWN_MEMBER);
        assertThat(committed()).contains(at(2));
    }

    @Test
    void lookupStoresNothingAndNeedsAQuorum() {
        int entries = leader.raft.entries().size();
        assertThat(committed()).isEmpty();
        advanceTime(10);
        assertThat(leader.raft.entries()).hasSize(entries);
        leader.raft.setLeader(false);
        assertThat(lookUp().outcome).isEqualTo(NOT_LEADER);
    }

    @Test
    void lookupWaitsForEarlierCommits() {
        leader.raft.pauseCommits();
        a.commit(1);
        a.commit(2);
        Reply<Offsets> lookup = lookUp();
        leader.raft.resumeCommits();
        loop.runUntilIdle();
        assertThat(lookup.result().offsets()).containsEntry(PARTITION, at(2));
    }

    @Test
    void metadataThatAwaitsReplicationIsBounded() {
        leader.raft.pauseCommits();
        var large = Map.of(PARTITION, new CommittedOffset(1, "m".repeat(4096)));
        IntStream.range(0, 1500).forEach(i -> a.commit(large));
        assertThat(a.commit(large).outcome).isEqualTo(ErrorCode.TOO_MANY_REQUESTS);
        leader.raft.resumeCommits();
        loop.runUntilIdle();
        assertThat(leader.raft.entries()).allMatch(entry -> entry.payloadBytes() < 1 << 20);
        assertThat(a.commit(large).outcome).isEqualTo(OK);
    }

    @Test
    void messagesAreUnreadFromTheSubscriptionOnExceptForAConsoleConsumer() {
        b.group = "console-consumer-4711";
        stabilize(a);
        stabilize(b);
        a.leave();
        failOver();
        assertThat(leader.groupTable.firstUnreadOffsets(1))
                .extracting(unread -> unread.group())
                .containsExactly("g");
        assertThat(lag()).isZero();
        assertThat(committed()).isEmpty();
    }

    @Test
    void messagesDeletedBeforeTheSubscriptionAreNotCountedAsLost() {
        publish(0, 4);
        TrimFixture.deleteAll(leader);
        stabilize(a);
        a.commit(-2);
        publish(0, 1);
        TrimFixture.deleteAll(leader);
        assertThat(leader.groupTable.group("g").orElseThrow().queues())
                .extracting(queue -> queue.deletedUnreadCount())
                .containsExactly(1L, 0L);
    }

    @Test
    void otherProtocolsAreRejectedBeforeANewLeaderHasLoadedTheMembers() {
        stabilize(a);
        isLeader = false;
        leadershipListeners.forEach(Runnable::run);
        loop.runUntilIdle();
        isLeader = true;
        leader.raft.becomeLeaderInTerm(++term);
        leadershipListeners.forEach(Runnable::run);
        assertThat(receive(false).receiveStatusCode()).isEqualTo(Code.FORBIDDEN);
    }

    @Test
    void recreatedTopicHasNoOffsetButIsProtected() {
        stabilize(a);
        a.commit(Map.of(PARTITION, new CommittedOffset(5, "m")));
        leader.commit(new DeleteTopic(1, "orders"));
        assertThat(a.commit(6).result()).containsOnlyKeys(PARTITION);
        leader.commit(new CreateTopic(1, "orders", 2, Duration.ofDays(3)));
        advanceWithHeartbeats(6, a);
        assertThat(committed()).isEmpty();
        assertThat(leader.groupTable.hasProgress("g", 2)).isTrue();
    }

    @Test
    void undeletedTopicHasItsOffsets() {
        a.commit(Map.of(PARTITION, new CommittedOffset(5, "m")));
        leader.commit(new DeleteTopic(1, "orders", Long.MAX_VALUE));
        assertThat(committed()).isEmpty();
        leader.commit(RestoreOrPurgeDeleted.ofTopic(1, 1, UndoWindow.Action.BACK, 0, 1, "orders"));
        assertThat(committed()).contains(new CommittedOffset(5, "m"));
    }

    @Test
    void consumerGroupIsDeletedOnlyWithoutMembersAndUndeletedWithItsOffsets() {
        stabilize(a);
        a.commit(Map.of(PARTITION, new CommittedOffset(5, "m")));
        failOver();
        assertThat(deleteGroup()).isFalse();
        a.leave();
        assertThat(deleteGroup()).isTrue();
        assertThat(a.commit(6).outcome).isEqualTo(NO_GENERATION);
        assertThat(committed()).isEmpty();
        assertThat(new LeaderFixture(store).groupTable.generation("g")).isEqualTo(GroupGeneration.NONE);
        consumeService.admin().undeleteGroup(1, "g", UndoWindow.Action.BACK, outcome -> {});
        loop.runUntilIdle();
        assertThat(committed()).contains(new CommittedOffset(5, "m"));
    }

    @Test
    void consumerGroupExpiresOnlyWithoutMembers() {
        var expiry = new ConsumerGroupExpiry(
                Duration.ofMinutes(1),
                leader.state,
                () -> true,
                clients::clientsOf,
                group -> deleteGroup(),
                loop,
                loop::nanoTime);
        stabilize(a);
        expiry.check();
        advanceWithHeartbeats(60, a);
        expiry.check();
        assertThat(expiry.isExpired("g")).isFalse();
        for (int i = 0; i < 2; i++) {
            advanceTime(60);
            expiry.check();
        }
        assertThat(leader.groupTable.groups()).isEmpty();
    }

    @Test
    void protocolsTakeTurnsAtOnePosition() {
        receive(false).messages().subList(0, 5).forEach(this::acknowledge);
        stabilize(a);
        assertThat(committed()).contains(at(5));
        assertThat(receive(false).receiveStatusCode()).isEqualTo(Code.FORBIDDEN);
        assertThatThrownBy(() -> consumeService
                        .offsets()
                        .commit(client("pull"), new ConsumerOffsetApi.GroupQueue("g", QUEUE, true), 9, new Reply<>()))
                .hasMessageContaining("with Kafka consumers");
        a.commit(Map.of(PARTITION, new CommittedOffset(3, "m")));
        a.leave();
        var messages = receive(false).messages();
        assertThat(messages).hasSize(7);
        acknowledge(messages.get(0));
        assertThat(committed()).contains(at(4));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void queueThatWasEmptyResumesAtItsOldestMessageOnlyAfterGrpcConsumers(boolean hadGrpcConsumers) {
        if (hadGrpcConsumers) {
            receive(false).messages().forEach(this::acknowledge);
        }
        stabilize(a);
        a.commit(10);
        failOver();
        publish(0, 2);
        TrimFixture.deleteAll(leader);
        publish(0, 1);
        PartitionName queue = new PartitionName("orders", 0);
        Reply<Offsets> lookup =
                call((context, reply) -> coordinator.fetchCommitted(context, "g", Optional.of(Set.of(queue)), reply));
        assertThat(lookup.result().offsets()).isEqualTo(hadGrpcConsumers ? Map.of(queue, at(2)) : Map.of());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void subscriptionWithoutACommitKeepsTheLatestStartPosition(boolean pulls) {
        leader.commit(new ConfigureConsumerGroup(1, "g", TestSettings.groupStartingAt(StartPosition.LATEST)));
        stabilize(a);
        a.leave();
        if (pulls) {
            consumeService
                    .startOffsets()
                    .commitIfStartingAtLatest("g", leader.topics.topic(1).orElseThrow(), new Reply<>(), () -> {});
        } else {
            receive(false);
        }
        advanceTime(60);
        assertThat(committed()).contains(at(10));
    }

    @Test
    void queueHasLagOnlyWhileItHasAnOffset() {
        publish(0, 4);
        a.commit(7);
        assertThat(lag()).isEqualTo(3);

        a.commit(Map.of(new PartitionName("orders", 0), at(0)));
        assertThat(lag()).isEqualTo(7);

        a.commit(Map.of(PARTITION, CommittedOffset.DELETED));
        assertThat(lag()).isEqualTo(4);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void messagesFromBeforeTheSubscriptionAreLostOnlyIfACommitPrecedesThem(boolean fromEarliest) {
        publish(0, 10);
        stabilize(a);
        failOver();
        if (fromEarliest) {
            a.commit(Map.of(new PartitionName("orders", 0), at(3), PARTITION, at(3)));
        }
        TrimFixture.deleteAll(leader);

        for (int i = 0; i < 2; i++) {
            assertThat(leader.groupTable.group("g").orElseThrow().queues())
                    .extracting(queue -> queue.deletedUnreadCount())
                    .containsOnly(fromEarliest ? 7L : 0L);
            a.commit(Map.of(new PartitionName("orders", 0), at(10), PARTITION, at(10)));
        }
    }

    @Test
    void nameThatOnlyKafkaAllowsNeedsItsFeatureLevelAndSurvivesAFailover() {
        a.group = "shop/订单: $1 " + "x".repeat(200);
        LeaderFixture older = new LeaderFixture(new InMemoryStateStore());
        older.startAtLevel(Feature.KAFKA_GROUP_NAMES.level() - 1);
        assertThat(older.features.unsupportedGroupNameReason(a.group)).isPresent();
        assertThat(older.features.unsupportedGroupNameReason("shop.billing")).isEmpty();

        stabilize(a);
        a.commit(4);
        failOver();

        assertThat(a.heartbeat()).isEqualTo(OK);
        assertThat(leader.groupTable.committedOffset(new GroupQueueKey(a.group, 1, 1)))
                .contains(at(4));
    }

    @Test
    void protocolThatReadsATopicFirstKeepsIt() {
        stabilize(a);
        clients.onActivity("push", ClientKind.PUSH_CONSUMER, "g");
        clients.onSubscriptions("push", List.of(new TopicSubscription("orders", false, "*")));
        assertThat(a.join().outcome).isEqualTo(OK);
        a.leave();
        assertThat(b.join().outcome).isEqualTo(INCOMPATIBLE_PROTOCOL);
        assertThat(b.commit(1).outcome).isEqualTo(UNKNOWN_MEMBER);
        b.protocols = List.of(protocol("range", "other"));
        assertThat(b.join().outcome).isEqualTo(OK);
        loop.advance(ClientRegistry.EXPIRY);
        clients.expire();
    }
}
