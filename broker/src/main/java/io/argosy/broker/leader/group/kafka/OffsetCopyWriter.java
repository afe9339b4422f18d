package io.argosy.broker.leader.group.kafka;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.cluster.ForwardedBatch.Stamp;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.leases.LeaseContext;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange;
import io.argosy.broker.state.offsetcopy.UpdateOffsetCopy;
import io.argosy.broker.state.offsetcopy.UpdateOffsetCopy.Rejections;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Writes the changes of one host's offset copy to the log, in order. One entry is in flight at a time, and the changes made
 * meanwhile share the next. A failed write is not repeated. Event loop only, on which the futures also complete.
 */
final class OffsetCopyWriter {

    private static final int ENTRY_BYTES_MAX = 1 << 20;
    private static final int WAITING_BYTES_MAX = 32 << 20;

    /** Lets the changes for which no client waits share an entry. */
    private static final long LINGER_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private record Write(
            List<? extends OffsetCopyChange> changes,
            ByteString encoded,
            CompletableFuture<List<OffsetCopyChange>> rejected) {}

    private final UUID host;
    private final Stamp coordinator;
    private final LeaseContext context;
    private final Deque<Write> waiting = new ArrayDeque<>();
    private long waitingBytes;
    private boolean writing;
    private boolean lingering;

    /** Whether a caller waits for one of the {@link #waiting} writes. */
    private boolean urgent;

    OffsetCopyWriter(UUID host, Stamp coordinator, LeaseContext context) {
        this.host = host;
        this.coordinator = coordinator;
        this.context = context;
    }

    /** Returns a future of the changes that the table has rejected. It fails unless the changes are known to be applied. */
    CompletableFuture<List<OffsetCopyChange>> tryWrite(List<? extends OffsetCopyChange> changes) {
        var rejected = enqueue(changes);
        urgent = true;
        writeIfDue();
        return rejected;
    }

    /** Like {@link #tryWrite}, but the future also fails if a change is rejected. Without changes, it awaits the earlier ones. */
    CompletableFuture<Void> write(List<? extends OffsetCopyChange> changes) {
        return tryWrite(changes).thenAccept(rejected -> {
            if (!rejected.isEmpty()) {
                throw notStored();
            }
        });
    }

    /** Writes changes that the next refresh of the copy repairs if they are lost. */
    void writeSoon(List<? extends OffsetCopyChange> changes) {
        var _ = enqueue(changes);
        if (!lingering) {
            lingering = true;
            context.loop().scheduleAt(context.loop().nanoTime() + LINGER_NANOS, () -> {
                lingering = false;
                urgent = true;
                writeIfDue();
            });
        }
    }

    private CompletableFuture<List<OffsetCopyChange>> enqueue(List<? extends OffsetCopyChange> changes) {
        ByteString encoded = UpdateOffsetCopy.encodeChanges(changes);
        if (waitingBytes + encoded.size() > WAITING_BYTES_MAX) {
            return CompletableFuture.failedFuture(notStored());
        }
        Write write = new Write(changes, encoded, new CompletableFuture<>());
        waiting.add(write);
        waitingBytes += encoded.size();
        return write.rejected;
    }

    private void writeIfDue() {
        if (urgent && !writing) {
            writing = true;
            context.loop().execute(this::writeEntry);
        }
    }

    private void writeEntry() {
        List<Write> writes = new ArrayList<>();
        ByteString changes = ByteString.EMPTY;
        while (!waiting.isEmpty()
                && (writes.isEmpty()
                        || changes.size() + waiting.getFirst().encoded.size() <= ENTRY_BYTES_MAX)) {
            Write next = waiting.removeFirst();
            writes.add(next);
            changes = changes.concat(next.encoded);
        }
        waitingBytes -= changes.size();
        urgent = !waiting.isEmpty();
        if (changes.isEmpty()) {
            finish(writes, new Outcome.Done<>(Rejections.NONE));
        } else {
            context.proposer()
                    .propose(
                            commandOf(changes),
                            Rejections.class,
                            outcome -> context.loop().execute(() -> finish(writes, outcome)));
        }
    }

    private void finish(List<Write> writes, Outcome<Rejections> outcome) {
        int position = 0;
        for (Write write : writes) {
            if (outcome instanceof Outcome.Done<Rejections> done) {
                List<OffsetCopyChange> rejected = new ArrayList<>();
                for (OffsetCopyChange change : write.changes) {
                    if (done.result().positions().contains(position++)) {
                        rejected.add(change);
                    }
                }
                write.rejected.complete(rejected);
            } else {
                write.rejected.completeExceptionally(notStored());
            }
        }
        writing = false;
        writeIfDue();
    }

    private UpdateOffsetCopy.Encoded commandOf(ByteString changes) {
        return new UpdateOffsetCopy.Encoded(
                context.clock().millis(), coordinator.term(), coordinator.epoch(), host, changes);
    }

    static BrokerError notStored() {
        return new BrokerError(ErrorCode.HA_NOT_AVAILABLE, "the coordinator cannot update its offset copy; try again");
    }
}
