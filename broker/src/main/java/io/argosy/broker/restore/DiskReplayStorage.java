package io.argosy.broker.restore;

import io.argosy.archive.Checkpoint;
import io.argosy.archive.LogPosition;
import io.argosy.archive.Timeline;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.storage.Disk;
import java.io.IOException;
import java.util.Optional;
import java.util.function.LongConsumer;

/** Keeps the data of a replica that is being restored in its data directory. */
public final class DiskReplayStorage implements ReplayStorage {

    private static final String DOWNLOAD_DIR = "restore-checkpoint";

    private final ReplayedStore.Location location;

    /** Uses the data directory in {@code raft}, and gives the state store {@code stateBytes} of native memory. */
    public DiskReplayStorage(Disk disk, RaftConfig raft, long stateBytes) {
        location = new ReplayedStore.Location(disk, raft, stateBytes);
    }

    @Override
    public ReplayTarget open() throws IOException {
        return ReplayedStore.open(location);
    }

    @Override
    public void download(Timeline timeline, Checkpoint checkpoint, LongConsumer doneBytes) throws IOException {
        timeline.downloadCheckpoint(checkpoint, location.resolve(DOWNLOAD_DIR), doneBytes);
    }

    @Override
    public ReplayTarget create(Membership membership, LogPosition base, boolean fromDownload) throws IOException {
        return ReplayedStore.create(
                location, membership, base, fromDownload ? Optional.of(DOWNLOAD_DIR) : Optional.empty());
    }

    @Override
    public void deleteDownload() throws IOException {
        location.deleteDirectory(DOWNLOAD_DIR);
    }
}
