package io.argosy.broker.state.topic;

import static io.argosy.broker.BrokerFixtures.retentionSettings;
import static io.argosy.broker.state.command.FullLogPolicy.DELETE_OLDEST;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.RestoreOrPurgeDeleted;
import io.argosy.broker.state.command.TopicReserve;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.command.UndoWindow;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.topic.TopicCommandOutcome.ReserveTooLarge;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** How the state machine stores and checks the reserves of topics. */
class TopicReservesTest {

    private static final long NOW = 1000;
    private static final long POOL_BYTES = 100;

    private final InMemoryStateStore store = new InMemoryStateStore();
    private final ReplicatedState state = ReplicatedState.of(store);
    private long index;

    private Object apply(Command command) {
        state.machine().apply(List.of(LogEntry.of(++index, 1, EntryType.COMMAND, command.encode())));
        return state.machine().result(index, Object.class);
    }

    private Object create(String name, TopicReserve reserve) {
        return apply(new CreateTopic(
                NOW, name, 1, Duration.ofDays(1), DELETE_OLDEST, TopicType.NORMAL, 0, Optional.of(reserve)));
    }

    private Object alter(String name, TopicReserve reserve) {
        return apply(new ConfigureTopic(
                NOW, name, retentionSettings(Optional.empty(), Optional.empty()).withReserve(Optional.of(reserve))));
    }

    private static TopicReserve pooledReserve(long bytes) {
        return new TopicReserve(bytes, POOL_BYTES, TopicReserve.UNLIMITED);
    }

    private long storedReserve(String name) {
        return new TopicTable(store).topic(name).orElseThrow().reserveBytes();
    }

    @Test
    void concurrentSpaceReservationsCannotExceedThePool() {
        create("one", pooledReserve(60));

        assertThat(create("two", pooledReserve(41))).isEqualTo(new ReserveTooLarge(41, "", POOL_BYTES, 60));
        assertThat(state.topics().topic("two")).isEmpty();
        create("two", pooledReserve(40));
        assertThat(alter("one", pooledReserve(61))).isEqualTo(new ReserveTooLarge(61, "", POOL_BYTES, 40));
        assertThat(storedReserve("one")).isEqualTo(60);
    }

    @Test
    void limitOfANamespaceCountsOnlyItsTopicsAndDeadLetterQueues() {
        create("ab%other", pooledReserve(30));
        create("%DLQ%a%group", pooledReserve(15));

        assertThat(create("a%orders", new TopicReserve(6, POOL_BYTES, 20)))
                .isEqualTo(new ReserveTooLarge(6, "a", 20, 15));
        assertThat(create("a%orders", new TopicReserve(5, POOL_BYTES, 20)))
                .isInstanceOf(TopicCommandOutcome.Created.class);
    }

    @Test
    void reservedSpaceCanBeLoweredAfterThePoolShrinks() {
        create("one", pooledReserve(60));

        alter("one", new TopicReserve(50, 10, TopicReserve.UNLIMITED));

        assertThat(storedReserve("one")).isEqualTo(50);
    }

    @Test
    void changingOtherSettingsKeepsReservedSpace() {
        create("one", pooledReserve(60));

        apply(new ConfigureTopic(NOW, "one", retentionSettings(Optional.of(FullLogPolicy.REFUSE), Optional.empty())));

        assertThat(storedReserve("one")).isEqualTo(60);
    }

    @Test
    void reservedSpaceIsFreedOnTopicDeleteAndRestoredOnUndelete() {
        create("one", pooledReserve(60));
        apply(new DeleteTopic(NOW, "one", NOW + 1000));
        create("two", pooledReserve(POOL_BYTES));

        apply(RestoreOrPurgeDeleted.ofTopic(NOW, 1, UndoWindow.Action.BACK, 0, 0, "one"));

        assertThat(storedReserve("one")).isEqualTo(60);
        assertThat(storedReserve("two")).isEqualTo(POOL_BYTES);
    }
}
