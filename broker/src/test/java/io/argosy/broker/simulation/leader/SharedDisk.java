package io.argosy.broker.simulation.leader;

import io.argosy.broker.leader.retention.LogCapacity;
import io.argosy.broker.simulation.checker.CapacityModel;

/**
 * A replica's disk, of which another program takes a changing part. A lack of space makes the writes of history files fail. The
 * log is a model, so it takes space but always accepts entries.
 */
final class SharedDisk implements LogCapacity {

    private final BrokerSimulation simulation;
    private final Machine machine;
    private final long sizeBytes;
    private long availableBytes;

    SharedDisk(BrokerSimulation simulation, Machine machine, long sizeBytes) {
        this.simulation = simulation;
        this.machine = machine;
        this.sizeBytes = sizeBytes;
        setAvailableBytes(sizeBytes);
    }

    /** The other program takes all free space, and all that becomes free, until the replica is left with a part of the disk. */
    void fill(double remainingFraction, long millis) {
        setAvailableBytes((long) (remainingFraction * sizeBytes));
        simulation
                .time()
                .schedule(millis * VirtualTime.MILLI, () -> setAvailableBytes(Math.max(availableBytes, sizeBytes)));
    }

    void setAvailableBytes(long bytes) {
        availableBytes = bytes;
        simulation.checker().recordEvent("replica " + machine.id() + " can use " + bytes + " bytes of its disk");
        simulation
                .checker()
                .space()
                .capacities()
                .set(machine.id().value(), simulation.time().millis(), (long) (FREE_DISK_RATIO * bytes));
        simulation.checker().space().allowDelay(CapacityModel.GRACE_PERIOD.toMillis());
    }

    boolean isNearlyFull() {
        return machine.log()
                .filter(log -> log.usedBytes() > 0.95 * availableBytes)
                .isPresent();
    }

    @Override
    public long logBytesMax(long logBytes, long spareBytes) {
        long freeBytes = Math.max(0, availableBytes - logBytes);
        machine.disk().limitFreeSpace(freeBytes);
        return logBytes + (long) (FREE_DISK_RATIO * freeBytes);
    }
}
