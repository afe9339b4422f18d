package io.argosy.broker.state.offsetcopy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.offsetcopy.CopiedOffset.Pending;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Announce;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Begin;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Confirm;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Defer;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Drop;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Loaded;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Mark;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Remove;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Replace;
import io.argosy.broker.state.store.InMemoryStateStore;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class OffsetCopyTableTest {

    private static final UUID HOST = new UUID(1, -1);
    private static final CopiedOffset.Key KEY = new CopiedOffset.Key(new UUID(-2, 3), 4);
    private static final Begin BEGIN = new Begin(new CopyOrigin("g2", 1, 0, 2));
    private static final long TERM = 7;

    private final InMemoryStateStore store = new InMemoryStateStore();
    private final LeaderFixture replica = new LeaderFixture(store, List.of());

    OffsetCopyTableTest() {
        replica.raft.becomeLeaderInTerm(TERM);
    }

    private void apply(OffsetCopyChange... changes) {
        replica.commit(new UpdateOffsetCopy(1, TERM, 0, HOST, List.of(changes)));
    }

    /** Returns the table as a restarted replica loads it. */
    private OffsetCopyTable reloaded() {
        return new OffsetCopyTable(store, () -> 0);
    }

    private static Confirm confirm(String group, long offset) {
        return new Confirm(group, KEY, "t", new CommittedOffset(offset, "é", 1));
    }

    private static Defer defer(String group, long offset) {
        return new Defer(group, KEY, "t", new Pending(new CommittedOffset(offset, ""), "shop", "host:1"));
    }

    private static Replace replace(String group, long offset) {
        return new Replace(new HostedOffsets(
                group, false, false, Map.of(KEY, CopiedOffset.confirmed("t", new CommittedOffset(offset, "")))));
    }

    @Test
    void commandRoundTripsAndRejectsATruncatedChange() {
        var command = new UpdateOffsetCopy(
                1,
                2,
                3,
                HOST,
                List.of(
                        BEGIN,
                        new Loaded(),
                        new Drop(),
                        new Announce("a", true),
                        confirm("b", -1),
                        new Mark("c"),
                        defer("d", 5),
                        new Remove("e"),
                        replace("f", 6)));
        ByteBuffer bytes = command.encode();

        assertThat(UpdateOffsetCopy.decode(bytes)).isEqualTo(command);
        assertThatThrownBy(() -> UpdateOffsetCopy.decode(bytes.limit(bytes.limit() - 1)))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void firstPendingCommitOfMembersWithoutAnOffsetIsStored() {
        apply(BEGIN, new Loaded(), new Mark("g"), defer("g", 12), defer("g", 15));

        assertThat(reloaded().offset(HOST, "g", KEY))
                .contains(CopiedOffset.pendingWithoutOffset(
                        "t", 12, defer("g", 15).commit()));
    }

    @Test
    void valuesOfAnUnsettledConsumerGroupOnlyMoveForwardUntilTheHostReplacesThem() {
        apply(BEGIN, new Loaded(), confirm("g", 10), new Mark("g"), defer("g", 15), defer("g", 12), confirm("g", 3));

        assertThat(reloaded().offset(HOST, "g", KEY))
                .contains(CopiedOffset.pendingAfter(
                        "t", confirm("g", 10).offset(), defer("g", 15).commit()));
        assertThat(reloaded().hasUnsettledGroups(HOST)).isTrue();

        apply(replace("g", 3));

        assertThat(reloaded().offsets(HOST, "g"))
                .isEqualTo(replace("g", 3).report().offsets());
        assertThat(reloaded().hasUnsettledGroups(HOST)).isFalse();
        assertThat(reloaded().host(HOST)).contains(new OffsetCopyTable.Host(BEGIN.origin(), true));
    }

    @Test
    void unstableConsumerGroupGetsNoMarkOrPendingCommitUntilItsHostReportsItAsStable() {
        apply(BEGIN, new Announce("g", true));
        apply(new Announce("g", false), new Mark("g"), defer("g", 5));

        assertThat(reloaded().status(HOST, "g")).contains(new CopyStatus(true, false, false, false));

        apply(replace("g", 3));
        assertThat(reloaded().status(HOST, "g")).contains(CopyStatus.NEW);
    }

    @Test
    void deletionsLeaveNoRowsAndSpareLongerNames() {
        apply(BEGIN, confirm("g", 1), confirm("gé", 2));

        apply(new Remove("g"));
        assertThat(reloaded().groups(HOST, "", Optional.empty())).containsExactly("gé");
        assertThat(reloaded().offsets(HOST, "g")).isEmpty();
        assertThat(reloaded().offsets(HOST, "gé")).hasSize(1);

        apply(new Drop(), confirm("g", 1));
        assertThat(reloaded().hosts()).isEmpty();
        assertThat(reloaded().offsets(HOST, "gé")).isEmpty();
    }

    @Test
    void commandOfAnotherTermOrEpochHasNoEffect() {
        replica.commit(new UpdateOffsetCopy(1, TERM - 1, 0, HOST, List.of(BEGIN)));
        replica.commit(new UpdateOffsetCopy(1, TERM, 1, HOST, List.of(BEGIN)));

        assertThat(reloaded().hosts()).isEmpty();
    }
}
