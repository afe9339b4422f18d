package io.argosy.broker.restore;

import io.argosy.archive.Checkpoint;
import io.argosy.archive.LogPosition;
import io.argosy.archive.Timeline;
import io.argosy.raft.Membership;
import java.io.IOException;
import java.util.function.LongConsumer;

/** Creates and opens the data of a replica that is being restored. */
public interface ReplayStorage {

    /** Opens the data that {@link #create} left. */
    ReplayTarget open() throws IOException;

    /** Downloads a checkpoint, without changing the current data. */
    void download(Timeline timeline, Checkpoint checkpoint, LongConsumer doneBytes) throws IOException;

    /**
     * Replaces the log and the state.
     *
     * @param base the entry before the first one that the log needs
     * @param fromDownload whether the state is the downloaded checkpoint; otherwise it is empty
     */
    ReplayTarget create(Membership membership, LogPosition base, boolean fromDownload) throws IOException;

    void deleteDownload() throws IOException;
}
