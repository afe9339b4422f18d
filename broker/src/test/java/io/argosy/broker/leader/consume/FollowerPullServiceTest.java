package io.argosy.broker.leader.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.ConsumerOffsetApi.GroupQueue;
import io.argosy.broker.api.EmptyResult;
import io.argosy.broker.api.FollowerPullApi;
import io.argosy.broker.api.PullByOffsetApi;
import io.argosy.broker.api.PullByOffsetApi.PullMode;
import io.argosy.broker.api.PullByOffsetApi.PullRequest;
import io.argosy.broker.api.PullByOffsetApi.PullResult;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.api.RawFilterExpression;
import io.argosy.broker.state.command.ConfigureConsumerGroup;
import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.command.ConsumerGroupSettings.Pause;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.raft.RaftNode.CorruptEntryException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A leader and a follower under virtual time, and a remoting consumer at the follower that pulls two messages at a time. */
class FollowerPullServiceTest {

    private static final QueueName QUEUE = new QueueName("topic", 0);

    private final ConsumingFixture leader = new ConsumingFixture();
    private final ConsumingFixture follower = new ConsumingFixture();
    private long followedTerm = 1;
    private final FollowerPullApi followerPulls =
            follower.consumeService.newFollowerPulls(term -> term == followedTerm);
    private PullByOffsetApi leaderPulls = leader.consumeService.pulls();
    private RawFilterExpression filter = RawFilterExpression.ALL;
    private Duration waitMax = Duration.ofSeconds(15);

    @AfterEach
    void assertResponseMemoryIsFree() {
        assertThat(follower.responseBudget.usedBytes()).isZero();
    }

    @Test
    void followerServesTheFollowingPullsUntilItsPermitExpires() {
        publish(10, "");
        assertThat(pull(0)).hasToString("leader [0, 1]");
        assertThat(pull(2)).hasToString("follower [2, 3]");
        advance(FollowerPullService.PERMIT_NANOS - 1);
        assertThat(pull(4)).hasToString("follower [4, 5]");

        advance(1);

        assertThat(pull(6)).hasToString("leader [6, 7]");
        assertThat(pull(8)).hasToString("follower [8, 9]");
    }

    @Test
    void leaderOfAnOlderVersionServesEveryPull() {
        leaderPulls = (context, request, completion) ->
                leader.consumeService.pulls().pull(context, pullRequest(request.offset()), completion);
        publish(4, "");

        assertThat(List.of(pull(0), pull(2))).hasToString("[leader [0, 1], leader [2, 3]]");
    }

    @Test
    void consumerOfSingleMessagesStaysWithTheLeader() {
        publish(1, "");
        assertThat(pull(0)).hasToString("leader [0]");
        publish(1, "");

        assertThat(pull(1)).hasToString("leader [1]");
    }

    @Test
    void leaderServesAnyOtherOffsetThanTheNextOne() {
        publish(10, "");
        pull(0);

        assertThat(pull(6)).hasToString("leader [6, 7]");
        assertThat(pull(99)).hasToString("leader OFFSET_NOT_FOUND, continue at 10");
    }

    @Test
    void permitEndsWithTheTerm() {
        publish(4, "");
        pull(0);

        followedTerm = 2;

        assertThat(pull(2)).hasToString("leader [2, 3]");
    }

    @Test
    void followerAppliesTagFiltersButNoSqlFilter() {
        filter = new RawFilterExpression(false, "paid");
        publish(2, "paid");
        publish(3, "open");
        publish(2, "paid");
        assertThat(pull(0)).hasToString("leader [0, 1]");
        assertThat(pull(5)).hasToString("follower [5, 6]");

        filter = new RawFilterExpression(true, "TAGS = 'paid'");

        publish(2, "paid");
        assertThat(pull(7)).hasToString("leader [7, 8]");
        publish(2, "paid");
        assertThat(pull(9)).hasToString("leader [9, 10]");
    }

    @Test
    void pullAtTheEndWaitsForAMatchAtTheFollower() {
        filter = new RawFilterExpression(false, "paid");
        publish(2, "paid");
        pull(0);
        Pull waiting = pull(2);

        publish(1, "open");
        assertThat(waiting).hasToString("follower waits");
        publish(1, "paid");

        assertThat(waiting).hasToString("follower [3]");
    }

    @Test
    void followerThatGetsNoMoreEntriesPassesAWaitingPullToTheLeader() {
        publish(2, "");
        pull(0);
        Pull waiting = pull(2);
        leader.publish(0, 1);

        advance(FollowerPullService.WAIT_NANOS + FollowerPullService.RECHECK_NANOS);

        assertThat(waiting).hasToString("leader [2]");
    }

    @Test
    void onlyTheLeaderReportsThatThereIsNoMessage() {
        waitMax = Duration.ZERO;
        publish(2, "");
        pull(0);
        leader.publish(0, 1);

        assertThat(pull(2)).hasToString("leader [2]");
    }

    @Test
    void laggingFollowerForwardsAllPullsForLongerEachTime() {
        leader.publish(0, 100);
        follower.publish(0, 50);
        pull(0);
        assertThat(pull(2)).hasToString("follower [2, 3]");
        advance(FollowerPullService.WAIT_NANOS);
        assertThat(List.of(pull(4), pull(6))).hasToString("[leader [4, 5], leader [6, 7]]");

        advance(FollowerLagBackoff.NANOS_MIN);
        assertThat(List.of(pull(8), pull(10))).hasToString("[leader [8, 9], follower [10, 11]]");
        advance(FollowerPullService.WAIT_NANOS);
        pull(12);
        follower.publish(0, 50);

        advance(FollowerLagBackoff.NANOS_MIN);
        assertThat(List.of(pull(14), pull(16))).hasToString("[leader [14, 15], leader [16, 17]]");
        advance(FollowerLagBackoff.NANOS_MIN);
        assertThat(List.of(pull(18), pull(20))).hasToString("[leader [18, 19], follower [20, 21]]");
    }

    @Test
    void leaderServesWhatTheFollowerCannotRead() {
        publish(4, "");
        pull(0);

        follower.readFailure = Optional.of(new CorruptEntryException("the history file is not downloaded yet"));

        assertThat(pull(2)).hasToString("leader [2, 3]");
    }

    /** A direct pull has no call deadline that would end it. */
    @Test
    void pullIsRejectedIfTheLeaderCannotStartItsRead() {
        publish(2, "");
        leader.beforeRead = () -> {
            throw new IllegalStateException("the index cannot be read");
        };

        assertThat(pull(0)).hasToString("leader INTERNAL_ERROR");
        assertThat(leader.responseBudget.usedBytes()).isZero();
    }

    @Test
    void leaderReportsMessagesThatWereDeletedDuringTheRead() {
        publish(10, "");
        pull(0);

        leader.trim(0, 5);
        follower.beforeRead = () -> follower.trim(0, 5);

        assertThat(pull(2)).hasToString("leader OFFSET_NOT_FOUND, continue at 5");
    }

    @Test
    void messageThatFollowsAPauseIsNotDelivered() {
        var settings = new ConsumerGroupSettings(
                Optional.empty(), Optional.empty(), Optional.empty(), Optional.of(new Pause(Long.MAX_VALUE, "")));
        assertLeaderRejectsWaitingPullAfter(replica -> replica.consumeService
                .dependencies()
                .proposer()
                .propose(new ConfigureConsumerGroup(1, "g", settings), outcome -> {}));
    }

    @Test
    void messageThatFollowsARevocationIsNotDelivered() {
        assertLeaderRejectsWaitingPullAfter(replica -> replica.permissionsRevoked = true);
    }

    private void assertLeaderRejectsWaitingPullAfter(Consumer<ConsumingFixture> change) {
        publish(2, "");
        pull(0);
        Pull waiting = pull(2);
        assertThat(waiting).hasToString("follower waits");

        change.accept(leader);
        change.accept(follower);
        publish(1, "");

        assertThat(waiting).hasToString("leader FORBIDDEN");
    }

    @Test
    void offsetThatTheFollowerReachedInADeletedTopicIsNeitherReadNorCommitted() {
        publish(6, "");
        pull(0);
        assertThat(List.of(pull(2), pull(4))).hasToString("[follower [2, 3], follower [4, 5]]");
        leader.recreateTopic();
        follower.recreateTopic();
        publish(20, "");

        assertThat(pull(6)).hasToString("leader OFFSET_NOT_FOUND, continue at 0");
        assertThat(List.of(pull(0), pull(2))).hasToString("[leader [0, 1], leader [2, 3]]");
        commit(2);
        commit(6);

        assertThat(leader.groupTable.pullOffset(new GroupQueueKey("g", ConsumingFixture.TOPIC_ID + 1, 0)))
                .hasValue(2);
        assertThat(List.of(pull(4), pull(6))).hasToString("[leader [4, 5], follower [6, 7]]");
    }

    private void publish(int count, String tag) {
        leader.publish(0, count, tag);
        follower.publish(0, count, tag);
        runUntilIdle();
    }

    private void advance(long nanos) {
        leader.loop.advance(Duration.ofNanos(nanos));
        follower.loop.advance(Duration.ofNanos(nanos));
        runUntilIdle();
    }

    private void runUntilIdle() {
        follower.loop.runUntilIdle();
        leader.loop.runUntilIdle();
    }

    private void commit(long offset) {
        var commit = new Response<EmptyResult>();
        leader.consumeService.offsets().commit(leader.client("c@g"), new GroupQueue("g", QUEUE, true), offset, commit);
        leader.advanceTime(10);
        assertThat(commit.result).isPresent();
    }

    private PullRequest pullRequest(long offset) {
        return new PullRequest("g", QUEUE, offset, filter, 2, waitMax, PullMode.REMOTING_CONSUMER);
    }

    private Pull pull(long offset) {
        Pull pull = new Pull(pullRequest(offset));
        followerPulls.pullLocally(pull.context, pull.request, pull);
        runUntilIdle();
        return pull;
    }

    private static class Response<R> implements Completion<R> {
        Optional<R> result = Optional.empty();
        Optional<BrokerError> rejection = Optional.empty();

        @Override
        public void complete(R value) {
            assertThat(result).isEmpty();
            result = Optional.of(value);
        }

        @Override
        public void reject(BrokerError error) {
            rejection = Optional.of(error);
        }

        @Override
        public void notLeader() {
            throw new AssertionError("not the leader");
        }

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public void onCancel(Runnable action) {}
    }

    private final class Pull extends Response<PullResult> {
        final CallContext context = follower.client("c@g");
        final PullRequest request;
        private boolean forwarded;

        Pull(PullRequest request) {
            this.request = request;
        }

        @Override
        public void notLeader() {
            assertThat(forwarded).isFalse();
            forwarded = true;
            try {
                followerPulls.pullFromLeader(leaderPulls, context, request, this);
            } catch (BrokerError error) {
                reject(error);
            }
        }

        @Override
        public String toString() {
            return (forwarded ? "leader " : "follower ") + outcome();
        }

        private String outcome() {
            if (result.isEmpty()) {
                return rejection.map(error -> error.code().name()).orElse("waits");
            }
            PullResult pulled = result.get();
            if (pulled.error().isPresent()) {
                return pulled.error().get().code() + ", continue at " + pulled.nextOffset();
            }
            return pulled.messages().stream()
                    .map(message -> message.metadata().queueOffset())
                    .toList()
                    .toString();
        }
    }
}
