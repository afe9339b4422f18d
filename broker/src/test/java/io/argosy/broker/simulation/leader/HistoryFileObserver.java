package io.argosy.broker.simulation.leader;

import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.simulation.checker.HistoryChecker;
import io.argosy.broker.simulation.checker.RuleViolation;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.history.AddHistoryFile;
import io.argosy.broker.state.history.CommitHistoryFiles;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Compares the history files on the machines' disks with those that the log has committed. */
record HistoryFileObserver(BrokerSimulation simulation) {

    private static final Path DIRECTORY = Machine.DATA_DIRECTORY.resolve(HistoryDirectory.NAME);

    static Path pathOf(HistoryFileName name) {
        return DIRECTORY.resolve(name.toString());
    }

    static List<HistoryFileName> filesOn(Machine machine) {
        return machine.disk().list(DIRECTORY).stream()
                .flatMap(name -> HistoryFileName.parse(name).stream())
                .toList();
    }

    /** Returns whether the machine would have an intact copy of the file after a loss of power. */
    static boolean hasDurableCopy(Machine machine, HistoryFileName name) {
        return machine.disk()
                .durableContent(pathOf(name))
                .filter(bytes ->
                        bytes.length == name.sizeBytes() && LogEntry.crcOf(ByteBuffer.wrap(bytes)) == name.checksum())
                .isPresent();
    }

    void onCommitted(LogEntry entry) {
        if (entry.type() != EntryType.COMMAND || Command.kindOf(entry.payload()) != Command.Kind.COMMIT_FILES) {
            return;
        }
        List<Machine> machines = simulation.group().machines();
        CommitHistoryFiles commit = CommitHistoryFiles.decode(entry.payload().duplicate());
        // Each job must leave a valid state. The leader usually applies an entry within this time.
        commit.compaction()
                .ifPresent(progress -> simulation
                        .time()
                        .schedule(
                                2 * VirtualTime.MILLI,
                                () -> simulation
                                        .leader()
                                        .ifPresent(leader -> simulation
                                                .offsetObserver()
                                                .readCompactedTopic(leader, progress.topicId()))));
        for (long id : commit.stagedIds()) {
            AddHistoryFile added =
                    AddHistoryFile.decode(simulation.group().entry(id).payload().duplicate());
            var name = new HistoryFileName(id, added.sizeBytes(), added.checksum());
            if (added.offloaded()) {
                simulation.offloading().onFileCommitted(name);
                continue;
            }
            long copies = machines.stream()
                    .filter(machine -> hasDurableCopy(machine, name))
                    .count();
            simulation.checker().onHistoryFileCommitted(name.toString(), copies, machines.size());
        }
    }

    /** Returns a violation while a replica lacks a live file, or has a damaged file, a dropped one or a draft. */
    Optional<RuleViolation> findDifference() {
        return simulation.group().machines().stream()
                .flatMap(machine -> machine.process().stream())
                .flatMap(replica -> findDifference(replica).stream())
                .findFirst();
    }

    private static Optional<RuleViolation> findDifference(BrokerProcess replica) {
        Machine machine = replica.machine();
        List<String> onDisk = machine.disk().list(DIRECTORY).stream()
                .map(text -> HistoryFileName.parse(text)
                                .filter(name -> !hasDurableCopy(machine, name))
                                .isPresent()
                        ? text + " (damaged)"
                        : text)
                .toList();
        List<String> live = replica.state().history().manifest().localFilesIn(HistoryFile.State.LIVE).stream()
                .map(file -> file.name().toString())
                .toList();
        return HistoryChecker.compareHistoryFiles(machine.id().toString(), onDisk, live);
    }
}
