package io.argosy.broker.restore;

import io.argosy.archive.ArchivedEntry;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConfigureBackup;
import io.argosy.broker.state.command.MarkLost;
import io.argosy.broker.state.command.RaiseFeatureLevel;
import io.argosy.broker.state.command.TrimLog;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.history.DropHistoryFile;
import io.argosy.proto.v1.LostEntries;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The rules for restoring a log with lost entries. An entry whose effects the state already contains is replaced by a
 * {@link MarkLost} placeholder, which costs only its message bodies. No replica may ever apply a placeholder, so a log
 * with placeholders starts after {@link #BASE_INDEX}: an empty replica then gets a snapshot instead of the whole log.
 */
final class Salvage {

    /** The advice that follows the error of an ordinary restore. */
    static final String OPERATOR_ADVICE =
            " To restore what is intact, set restore.salvage to true on all replicas and restart them.";

    /** The first entry that an empty replica lacks. It precedes all topics, and so holds no messages. */
    static final long BASE_INDEX = 2;

    private Salvage() {}

    /**
     * Appends the entries, with placeholders for the lost ones, which are first recorded in the restore file. Stops
     * before a placeholder that the store must not hold.
     */
    static void appendWithPlaceholders(List<ArchivedEntry> entries, ReplayTarget store, RestoreFile file)
            throws IOException {
        long placeholderIndexMax = store.firstIndex() <= BASE_INDEX ? 0 : store.appliedIndex();
        // After a crash, the file can list entries that the log lacks, and these may be readable by now.
        List<LostEntries> lost = lostRangesUpTo(file.record().getLostList(), store.lastIndex());
        List<ArchivedEntry> accepted = new ArrayList<>();
        for (ArchivedEntry entry : entries) {
            if ((entry.isLost() || isPlaceholder(entry)) && entry.index() > placeholderIndexMax) {
                break;
            }
            accepted.add(entry.isLost() ? replaceWithPlaceholder(entry, lost) : entry);
        }
        file.update(record -> record.clearLost().addAllLost(lost));
        if (!accepted.isEmpty()) {
            store.append(accepted);
        }
    }

    /** Returns whether the entry was lost in an earlier salvage, whose broker group has written this backup. */
    private static boolean isPlaceholder(ArchivedEntry entry) {
        return entry.type() == EntryType.COMMAND.code()
                && MarkLost.isEncodedIn(entry.payload())
                && MarkLost.decode(entry.payload()).lastIndex() == entry.index();
    }

    private static List<LostEntries> lostRangesUpTo(List<LostEntries> ranges, long index) {
        return ranges.stream()
                .filter(range -> range.getFirstIndex() <= index)
                .map(range -> range.toBuilder()
                        .setLastIndex(Math.min(index, range.getLastIndex()))
                        .build())
                .collect(Collectors.toCollection(ArrayList::new));
    }

    /** Adds the entry to the ranges, and returns its placeholder. Equal ranges imply equal placeholders. */
    private static ArchivedEntry replaceWithPlaceholder(ArchivedEntry entry, List<LostEntries> ranges) {
        int last = ranges.size() - 1;
        boolean continues = last >= 0
                && ranges.get(last).getLastIndex() == entry.index() - 1
                && ranges.get(last).getTerm() == entry.term();
        LostEntries.Builder range = continues
                ? ranges.remove(last).toBuilder()
                : LostEntries.newBuilder()
                        .setFirstIndex(entry.index())
                        .setTerm(entry.term())
                        .setTimeMillis(entry.timeMillis());
        ranges.add(range.setLastIndex(entry.index()).build());
        ByteBuffer payload = new MarkLost(range.getTimeMillis(), entry.index(), entry.index()).encode();
        return new ArchivedEntry(
                entry.index(),
                entry.term(),
                EntryType.COMMAND.code(),
                entry.timeMillis(),
                LogEntry.crcOf(payload),
                payload);
    }

    /** Returns the commands that follow RESTORED in the promotion of a salvage. */
    static List<Command> postSalvageCommands(SalvageLoss loss, long nowMillis) {
        List<LostEntries> lost = loss.lostEntries();
        List<Command> commands = new ArrayList<>();
        // Keep the backup and other readers from asking for the entries that the log omits.
        commands.add(new TrimLog(nowMillis, BASE_INDEX));
        // The backup of a take-over must not inherit the damaged objects.
        commands.add(new ConfigureBackup(nowMillis, ConfigureBackup.Action.RESET, Duration.ZERO));
        if (!lost.isEmpty()) {
            commands.add(new RaiseFeatureLevel(nowMillis, Feature.SALVAGE.level()));
        }
        lost.forEach(range -> commands.add(new MarkLost(nowMillis, range.getFirstIndex(), range.getLastIndex())));
        loss.lostFiles().forEach(file -> commands.add(new DropHistoryFile(nowMillis, file.id(), true)));
        return commands;
    }
}
