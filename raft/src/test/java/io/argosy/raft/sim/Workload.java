package io.argosy.raft.sim;

import io.argosy.raft.storage.Disk;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;

/** The requests of simulated clients, and the state machine that applies them. */
public interface Workload extends AutoCloseable {

    /**
     * A machine without state, for the node at this position.
     *
     * @param disk where it writes snapshots to and reads them from
     */
    SimulatedStateMachine createStateMachine(int position, Disk disk);

    /** A command that {@link #operationOf} recognises. */
    ByteBuffer createCommand(long operation, int payloadBytesMax, SplittableRandom random);

    /** Number of the operation that this payload of a command asks for. */
    long operationOf(ByteBuffer payload);

    /** The run is over. */
    @Override
    default void close() {}
}
