package io.argosy.cli.migrate;

import io.argosy.admin.CommandFailure;
import io.argosy.cli.migrate.CutOverRecord.Phase;
import io.argosy.proto.v1.ImportRecord;
import java.util.Optional;

/** A cut-over's record and its place. Each write succeeds only if no other process has written since this one's last read or write. */
final class StoredCutOver {

    private final TargetTopic home;
    private long version;
    private CutOverRecord record;

    /** @param record what the home has, or is about to get */
    StoredCutOver(TargetTopic home, CutOverRecord record) {
        this.home = home;
        this.version = home.record(CutOverRecord.KEY).getVersion();
        this.record = record;
    }

    CutOverRecord record() {
        return record;
    }

    /** Returns the same place and version with a record that the next write stores. */
    StoredCutOver withUnwritten(CutOverRecord next) {
        var changed = new StoredCutOver(home, next);
        changed.version = version;
        return changed;
    }

    Phase phase() {
        return record.phase();
    }

    /** Returns false if another process has taken over. */
    boolean tryWrite(TargetCluster target, CutOverRecord next) {
        var replacement = ImportRecord.newBuilder()
                .setKey(CutOverRecord.KEY)
                .setVersion(version)
                .setValue(RecordCodec.encode(next));
        if (!target.store(home, replacement.build())) {
            return false;
        }
        version++;
        record = next;
        return true;
    }

    void write(TargetCluster target, CutOverRecord next) {
        if (!tryWrite(target, next)) {
            throw CommandFailure.failed("another process has taken over the cut-over of " + home.name()
                    + "; 'argosy migrate rocketmq status' shows its state");
        }
    }

    /** Returns what is stored now; empty if the topic is deleted, or has no record. */
    Optional<StoredCutOver> reread(TargetCluster target) {
        return target.find(home.brokerGroup(), home.name()).flatMap(StoredCutOver::at);
    }

    static Optional<StoredCutOver> at(TargetTopic part) {
        return part.read(CutOverRecord.KEY, CutOverRecord.class).map(record -> new StoredCutOver(part, record));
    }
}
