package io.argosy.broker.leader.leases;

import io.argosy.broker.state.group.Lease;
import java.util.ArrayList;
import java.util.List;

/** What one receive gets: runs of offsets, each with one lease. */
public final class HandOut {

    /** Offsets first to first + count - 1 of a queue. */
    public record Slice(LiveQueue queue, long first, int count, Lease lease) {}

    private final boolean repeated;
    private final List<Slice> slices = new ArrayList<>();
    private int messages;

    /** @param repeated the client asks again for what it may have got: nothing to take back if it does not get this */
    HandOut(boolean repeated) {
        this.repeated = repeated;
    }

    public boolean repeated() {
        return repeated;
    }

    public List<Slice> slices() {
        return slices;
    }

    public boolean isEmpty() {
        return slices.isEmpty();
    }

    public int messages() {
        return messages;
    }

    /** The request that it answers; unless the client never asks for the same again. */
    long attemptKey() {
        return slices.get(0).lease().attemptKey();
    }

    void add(Slice slice) {
        messages += slice.count;
        int last = slices.size() - 1;
        if (last >= 0) {
            Slice before = slices.get(last);
            if (before.queue == slice.queue
                    && before.first + before.count == slice.first
                    && before.lease.equals(slice.lease)) {
                slices.set(last, new Slice(slice.queue, before.first, before.count + slice.count, slice.lease));
                return;
            }
        }
        slices.add(slice);
    }
}
