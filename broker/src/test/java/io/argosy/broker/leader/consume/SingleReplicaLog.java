package io.argosy.broker.leader.consume;

import io.argosy.broker.StubRaftNode;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.group.MapStore;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.store.CommandApplier;
import io.argosy.broker.state.store.StateStore;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.ProposeResult;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A group of one replica whose log commits when the test wants it to. */
final class SingleReplicaLog extends StubRaftNode implements LeadershipView {

    enum Mode {
        COMMIT,
        HOLD,
        BUSY,
        NOT_LEADER,
        INDETERMINATE
    }

    private record PendingProposal(ByteBuffer payload, Consumer<ProposeResult> listener) {}

    final List<UpdateConsumerProgress> entries = new ArrayList<>();
    private final MapStore store;
    private final Deque<PendingProposal> pendingProposals = new ArrayDeque<>();
    private final Deque<CompletableFuture<Long>> pendingReads = new ArrayDeque<>();
    private final List<Runnable> listeners = new ArrayList<>();
    private CommandApplier applier;
    private View view = new View(1, Optional.of(new ReplicaId(1)), true);
    private Mode mode = Mode.COMMIT;
    private boolean readsPaused;
    private int readCount;

    SingleReplicaLog(MapStore store, CommandApplier applier) {
        this.store = store;
        this.applier = applier;
    }

    void mode(Mode now) {
        mode = now;
        if (now == Mode.COMMIT) {
            while (!pendingProposals.isEmpty()) {
                PendingProposal next = pendingProposals.pollFirst();
                commit(next.payload, next.listener);
            }
        } else if (now == Mode.INDETERMINATE || now == Mode.NOT_LEADER) {
            while (!pendingProposals.isEmpty()) {
                failProposal(pendingProposals.pollFirst().listener);
            }
        }
    }

    void setReadsPaused(boolean hold) {
        readsPaused = hold;
        if (!hold) {
            pendingReads.forEach(read -> read.complete((long) entries.size()));
            pendingReads.clear();
        }
    }

    void failReads() {
        pendingReads.forEach(read -> read.completeExceptionally(new NotLeaderException("deposed")));
        pendingReads.clear();
    }

    int readCount() {
        return readCount;
    }

    void becomeLeader(long term, boolean self) {
        view = new View(term, Optional.empty(), self);
        listeners.forEach(Runnable::run);
    }

    /** A restart: what was applied is read back from the store. */
    void applier(CommandApplier fresh) {
        applier = fresh;
    }

    @Override
    public void propose(ByteBuffer payload, int payloadCrc, Consumer<ProposeResult> listener) {
        if (payloadCrc != LogEntry.crcOf(payload)) {
            throw new AssertionError("wrong checksum");
        }
        switch (mode) {
            case COMMIT -> commit(payload, listener);
            case HOLD -> pendingProposals.addLast(new PendingProposal(payload, listener));
            case BUSY -> listener.accept(new ProposeResult.Busy("disk full"));
            case NOT_LEADER, INDETERMINATE -> failProposal(listener);
        }
    }

    private void failProposal(Consumer<ProposeResult> listener) {
        listener.accept(
                mode == Mode.INDETERMINATE
                        ? new ProposeResult.Indeterminate(view.term())
                        : new ProposeResult.NotLeader(Optional.empty()));
    }

    private void commit(ByteBuffer payload, Consumer<ProposeResult> listener) {
        entries.add(
                Command.kindOf(payload) == Command.Kind.CONFIGURE_GROUP
                        ? new UpdateConsumerProgress(Command.timestampMillisOf(payload), List.of(), List.of())
                        : UpdateConsumerProgress.decode(payload));
        long index = entries.size();
        LogEntry entry = LogEntry.of(index, view.term(), EntryType.COMMAND, payload);
        StateStore.Batch batch = store.newBatch();
        applier.applyInMemory(entry, entry.payload(), Command.timestampMillisOf(payload));
        applier.writeChanges(batch);
        store.write(batch, index);
        listener.accept(new ProposeResult.Committed(index, view.term()));
    }

    @Override
    public CompletableFuture<Long> readIndex() {
        readCount++;
        CompletableFuture<Long> read = new CompletableFuture<>();
        if (readsPaused) {
            pendingReads.addLast(read);
        } else {
            read.complete((long) entries.size());
        }
        return read;
    }

    @Override
    public View view() {
        return view;
    }

    @Override
    public void onChange(Runnable listener) {
        listeners.add(listener);
    }

    @Override
    public RaftStatus status() {
        return status(true, view.term(), view.leader(), 1, 0, 0, false, Optional.empty(), List.of());
    }
}
