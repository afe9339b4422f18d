package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.Leading;
import io.argosy.broker.leader.core.Access;
import io.argosy.broker.leader.core.Proposals;
import io.argosy.broker.leader.core.WorkingMemory;
import io.argosy.broker.leader.publish.OtherPlaces;
import io.argosy.broker.leader.retention.LogRoom;
import io.argosy.broker.leader.retention.RetentionConfig;
import io.argosy.broker.leader.upgrade.LevelHold;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.protocol.rocketmq.ScheduledTimers;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.RaiseLevel;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.topic.TopicDefaults;
import io.argosy.raft.ReplicaId;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.process.Lifecycle;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.function.LongSupplier;

/** The two lower floors of a broker that is alone in its group, at the newest feature level, without doors. */
public final class LoneLeader implements AutoCloseable {

    private final Lifecycle lifecycle = new Lifecycle();
    private final ReplicatedState state = ReplicatedState.of(new InMemoryStateStore());
    private final SingleNodeRaft raft = new SingleNodeRaft(state.machine());
    private final Leading leading;

    /** @param folder for files that the floors need */
    public LoneLeader(Access access, Path folder) throws IOException {
        this(access, folder, System::nanoTime);
    }

    LoneLeader(Access access, Path folder, LongSupplier nanoClock) throws IOException {
        apply(new RaiseLevel(1, Feature.LEVEL_KNOWN));
        leading = new Leading(
                new Leading.Parts(
                        "g1",
                        new ReplicaId(1),
                        raft,
                        new MessageLog(raft::log),
                        state,
                        access,
                        TopicDefaults.DEFAULT,
                        Duration.ofDays(7),
                        RetentionConfig.of(LogRoom.fixed(1 << 20), 1 << 20),
                        lifecycle.add("loops", new ThreadLoops("1", System::nanoTime, AssertionError::new)),
                        lifecycle.add("timers", new ScheduledTimers("timers")),
                        new ByteBudget(1 << 20, Integer.MAX_VALUE),
                        new WorkingMemory(1 << 20),
                        OtherPlaces.NONE,
                        LevelHold.open(folder),
                        InstantSource.system(),
                        () -> true,
                        nanoClock),
                lifecycle);
    }

    void apply(Command command) {
        new Proposals(raft, state.machine()::result)
                .propose(command, outcome -> assertThat(outcome.isDone()).isTrue());
    }

    public ReplicatedState state() {
        return state;
    }

    public SingleNodeRaft raft() {
        return raft;
    }

    public Leading leading() {
        return leading;
    }

    @Override
    public void close() {
        lifecycle.close();
    }
}
