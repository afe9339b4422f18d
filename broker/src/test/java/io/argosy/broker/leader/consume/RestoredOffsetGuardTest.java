package io.argosy.broker.leader.consume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.ConsumerOffsetApi.GroupQueue;
import io.argosy.broker.api.ConsumerOffsetApi.OffsetQuery;
import io.argosy.broker.api.ConsumerOffsetApi.Position;
import io.argosy.broker.api.EmptyResult;
import io.argosy.broker.api.PullByOffsetApi.PullMode;
import io.argosy.broker.api.PullByOffsetApi.PullRequest;
import io.argosy.broker.api.PullByOffsetApi.PullResult;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.api.RawFilterExpression;
import io.argosy.broker.state.command.MarkRestored;
import io.argosy.broker.state.command.MergeDirectory;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.directory.BrokerGroupDirectory.Listing;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.restore.RestorePoints;
import io.argosy.wire.route.HistoryTerms;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** A restore keeps three messages, or a replacement none, and ten new ones follow. Consumers still hold offsets from before. */
final class RestoredOffsetGuardTest extends ConsumerGroupFixture {

    private static final QueueName QUEUE = new QueueName("orders", 1);
    private static final GroupQueue GROUP_QUEUE = new GroupQueue("g", QUEUE, true);

    private void restoreAndSend() {
        publish(3);
        restore();
        publish(10);
    }

    private void restore() {
        term += HistoryTerms.JUMP;
        leader.raft.becomeLeaderInTerm(term);
        leader.commit(new MarkRestored(loop.millis(), 1000, Optional.empty()));
        failOver();
    }

    @Test
    void eachConsumerIsSentBackUntilItGoesBack() {
        restoreAndSend();
        assertThat(List.of(pull("a", 8), pull("a", 8), pull("b", 99))).containsOnly("back to 3");
        assertThat(pull("a", 3)).isEqualTo("read 3");

        failOver();

        assertThat(pull("a", 8)).isEqualTo("read 8");
        assertThat(pull("c", 8)).isEqualTo("back to 3");
    }

    @Test
    void lookupOfTheCommittedOffsetDoesNotValidateAnUndoneOne() {
        restoreAndSend();
        assertThat(pull("a", 8)).isEqualTo("back to 3");
        commit("a", 3);

        assertThat(committed("a")).isEqualTo(3);

        assertThatThrownBy(() -> commit("a", 8)).hasMessageContaining("was restored");
        assertThat(pull("a", 8)).isEqualTo("back to 3");
    }

    @Test
    void undoneOffsetIsNotCommittedEvenAfterThePullsHavePassedIt() {
        restoreAndSend();
        assertThatThrownBy(() -> commit("a", 8)).hasMessageContaining("was restored");
        assertThat(pull("a", 8)).isEqualTo("back to 3");
        commit("a", 3);
        assertThat(List.of(pull("a", 3), pull("a", 9))).containsExactly("read 3", "read 9");
        assertThatThrownBy(() -> commit("a", 8)).hasMessageContaining("was restored");

        commit("a", 9);

        assertThat(pull("b", 12)).isEqualTo("back to 9");
    }

    @Test
    void consumerThatLooksUpItsOffsetIsNotSentBack() {
        restoreAndSend();
        var query = new OffsetQuery(QUEUE, Position.END, OptionalLong.empty());
        long end = this.<Long>call(done -> consumeService.offsets().findOffset(client("a@", ""), query, done));
        publish(1);
        assertThat(pull("b", end)).isEqualTo("back to 3");
        assertThat(pull("a", end)).isEqualTo("read 13");

        commit("b", 3);
        assertThat(committed("b")).isEqualTo(3);
        assertThat(pull("b", 3)).isEqualTo("read 3");
        commit("b", 5);
        assertThat(committed("b")).isEqualTo(5);
    }

    @Test
    void secondRestoreChecksAllConsumersAgainForADay() {
        restoreAndSend();
        assertThat(pull("a", 3)).isEqualTo("read 3");
        loop.setClockForward(RestoredOffsetGuard.PERIOD);
        assertThat(pull("b", 8)).isEqualTo("read 8");

        restore();
        publish(5);

        assertThat(pull("a", 15)).isEqualTo("back to 13");
    }

    @Test
    void replacementSendsConsumersToItsFirstMessageForADay() {
        storeRemoved("g3");
        publish(10);
        failOver();

        assertThat(List.of(pull("a", 8), pull("b", 10), pull("c", 99))).containsOnly("back to 0");
        assertThatThrownBy(() -> commit("a", 8)).hasMessageContaining("replaced");
        assertThat(List.of(pull("a", 0), pull("a", 9))).containsExactly("read 0", "read 9");

        loop.setClockForward(RestoredOffsetGuard.PERIOD);
        storeRemoved("g3");
        assertThat(pull("d", 8)).isEqualTo("read 8");
    }

    @Test
    void replacementEndsTheEpochOfItsPredecessorButIsNoRestore() {
        storeRemoved("g3");
        publish(10);
        failOver();

        RestorePoints points = leader.state.restores().points();
        assertThat(points.inCurrentEpoch(new CommittedOffset(8, "", 1), 1, QUEUE.queueId()))
                .isEqualTo(new CommittedOffset(0, "", Math.toIntExact(HistoryTerms.JUMP)));
        assertThat(points.isEmpty()).isTrue();
        assertThat(points.epochOfLastRestore()).isEqualTo(1);
    }

    @Test
    void removalOfAnotherBrokerGroupSendsNobodyBack() {
        storeRemoved("g2");
        publish(10);

        assertThat(pull("a", 8)).isEqualTo("read 8");
        assertThat(leader.state.restores().points().epoch()).isEqualTo(1);
    }

    /** Stores a directory in which this broker group is "g3", and another one is removed. */
    private void storeRemoved(String name) {
        var own = new Listing(new UUID(0, 1), "g3", 1, false, BrokerGroupDirectory.NO_EPOCH, List.of());
        var removed = new Listing(new UUID(0, 2), name, 1, true, BrokerGroupDirectory.NO_EPOCH, List.of());
        leader.commit(new MergeDirectory(loop.millis(), own.uuid(), new BrokerGroupDirectory(List.of(own, removed))));
    }

    private String pull(String name, long offset) {
        var request = new PullRequest(
                "g", QUEUE, offset, RawFilterExpression.ALL, 1, Duration.ZERO, PullMode.REMOTING_CONSUMER);
        PullResult result = call(done -> consumeService.pulls().pull(client(name + "@g", ""), request, done));
        return result.error().isPresent()
                ? "back to " + result.nextOffset()
                : "read " + result.messages().get(0).metadata().queueOffset();
    }

    private void commit(String name, long offset) {
        EmptyResult result =
                call(done -> consumeService.offsets().commit(client(name + "@g", ""), GROUP_QUEUE, offset, done));
        assertThat(result).isEqualTo(EmptyResult.DONE);
    }

    private long committed(String name) {
        return this.<Long>call(
                done -> consumeService.offsets().fetchCommitted(client(name + "@g", ""), GROUP_QUEUE, done));
    }

    private <R> R call(Consumer<Completion<R>> request) {
        List<R> results = new ArrayList<>();
        request.accept(new Completion<>() {
            @Override
            public void complete(R result) {
                results.add(result);
            }

            @Override
            public void reject(BrokerError error) {
                throw error;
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
        });
        advanceTime(1);
        return results.get(0);
    }
}
