package io.argosy.broker.simulation.leader;

import io.argosy.archive.Archive;
import io.argosy.archive.ArchiveKeys;
import io.argosy.archive.ArchivedEntry;
import io.argosy.archive.DamagedObjectException;
import io.argosy.archive.EntryReader;
import io.argosy.archive.Gap;
import io.argosy.archive.InMemoryStore;
import io.argosy.archive.InMemoryStore.Fault;
import io.argosy.archive.JournalHead;
import io.argosy.archive.RestorablePeriod;
import io.argosy.archive.Seal;
import io.argosy.archive.Timeline;
import io.argosy.broker.leader.backup.Archiver;
import io.argosy.broker.leader.backup.BackupConfig;
import io.argosy.broker.leader.backup.BackupEnvironment;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.simulation.checker.BackupChecker;
import io.argosy.broker.state.backup.BackupState;
import io.argosy.broker.state.command.BackupTimeline;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConfigureBackup;
import io.argosy.broker.state.command.ConfigureBackup.Action;
import io.argosy.broker.state.command.UpdateConsumerMetadata;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.proto.v1.BackupInfo;
import io.argosy.raft.LogEntry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.function.BooleanSupplier;

/**
 * The object store of a simulated broker group, its faults, and the observer that reads the journals. Until backup is
 * enabled, it schedules nothing and draws no random number, so it does not change other histories.
 */
final class SimulatedBackup implements AutoCloseable {

    private static final Duration RESTORE_WINDOW = Duration.ofSeconds(20);
    private static final BackupConfig CONFIG = new BackupConfig(
            Optional.empty(),
            Optional.empty(),
            Duration.ofMillis(500),
            Duration.ofSeconds(6),
            0,
            BackupConfig.S3.DEFAULT);

    /** The replicas accept a clock that is wrong by up to 5 seconds. */
    private static final long CLOCK_TOLERANCE_MILLIS = 6_000;

    /** The backoff of the uploads, and the jobs that empty a full log. */
    private static final long OFFLOAD_RECOVERY_MILLIS = 15_000;

    private static final long CHECK_INTERVAL_NANOS = 500 * VirtualTime.MILLI;
    private static final long STEP_NANOS = 100 * VirtualTime.MILLI;
    private static final double LOG_USAGE_HARD_LIMIT_FRACTION = 0.85;
    private static final List<Fault> FAULTS =
            List.of(Fault.DROP_REQUEST, Fault.DROP_RESPONSE, Fault.DELAY, Fault.REPEAT);

    private final BrokerSimulation simulation;
    private final SplittableRandom random;
    private final InMemoryStore store = new InMemoryStore();
    private final Archive observedArchive = new Archive(store, ArchiveKeys.NONE, "g1");
    private final Path directory =
            Path.of(System.getProperty("java.io.tmpdir"), "argosy-simulated-backup-" + UUID.randomUUID());

    private final Map<UUID, Long> checkedIndexByTimeline = new HashMap<>();
    private final Map<UUID, List<RestorablePeriod>> restorablePeriodsByTimeline = new HashMap<>();
    private Optional<BackupEnvironment> lastEnvironment = Optional.empty();
    private boolean enabled;
    private long appliedIndexAtStart = -1;
    private long storeDownUntilNanos;

    /** One of so many requests has a fault; 0 for none. */
    private int requestsPerFault;

    SimulatedBackup(BrokerSimulation simulation, long seed) {
        this.simulation = simulation;
        this.random = new SplittableRandom(seed * 0x9E3779B97F4A7C15L + 54);
    }

    BackupEnvironment environmentOf(BrokerProcess process) {
        Archive archive = new Archive(store.withFaults((operation, key) -> nextFault()), ArchiveKeys.NONE, "g1");
        BackupEnvironment environment = new BackupEnvironment(
                CONFIG,
                () -> archive,
                Optional.empty(),
                target -> {
                    long index = process.log().appliedIndex();
                    Files.writeString(Files.createDirectory(target).resolve("state"), "state at " + index);
                    return index;
                },
                directory,
                // Now and then a task is so slow that another leader has written in the meantime.
                task -> process.runAfter(
                        random.nextLong(requestsPerFault > 0 && random.nextInt(30) == 0 ? 3_000 : 30)
                                * VirtualTime.MILLI,
                        task),
                () -> {},
                () -> 0,
                () -> new UUID(random.nextLong(), random.nextLong()));
        lastEnvironment = Optional.of(environment);
        return environment;
    }

    private Fault nextFault() {
        if (simulation.time().nanos() < storeDownUntilNanos) {
            return Fault.DROP_REQUEST;
        }
        Fault fault = requestsPerFault > 0 && random.nextInt(requestsPerFault) == 0
                ? FAULTS.get(random.nextInt(FAULTS.size()))
                : Fault.NONE;
        if (fault == Fault.DELAY) {
            simulation.time().schedule(random.nextLong(10 * VirtualTime.SECOND), store::runDelayedRequests);
        }
        return fault;
    }

    private BackupChecker checker() {
        return simulation.checker().backup();
    }

    // Steps of a script.

    void enable(SplittableRandom random) {
        if (enabled) {
            return;
        }
        enabled = true;
        requestsPerFault = 15 + random.nextInt(60);
        configure(Action.ENABLE);
        checkArchive();
    }

    void reset() {
        if (enabled) {
            configure(Action.RESET);
        }
    }

    private void configure(Action action) {
        simulation.checker().recordEvent("an operator changes the backup: " + action);
        simulation.commitWithRetry(now -> new ConfigureBackup(now, action, RESTORE_WINDOW), index -> {});
    }

    void takeStoreDown(long nanos) {
        simulation.checker().recordEvent("the backup store is down for " + nanos / VirtualTime.MILLI + " ms");
        storeDownUntilNanos = simulation.time().nanos() + nanos;
        if (simulation.script().offloads() && nanos < Integer.MAX_VALUE * VirtualTime.MILLI) {
            simulation.checker().allowRejectedSends(nanos / VirtualTime.MILLI + OFFLOAD_RECOVERY_MILLIS);
        }
    }

    /** Called before a replica checks its retention. */
    void onRetentionCheck(double share) {
        if (share >= LOG_USAGE_HARD_LIMIT_FRACTION) {
            checker().allowBackupGap(simulation.time().millis());
        }
    }

    // Observing.

    private void checkArchive() {
        try {
            for (Timeline timeline : observedArchive.timelines()) {
                checkEntries(timeline);
                checkRestoreWindow(timeline.head());
                checkHistoryFiles(timeline.head());
            }
            checkOffloadedFiles();
        } catch (IOException e) {
            checker().onJournalUnreadable(e.toString());
        }
        simulation.leader().ifPresent(this::checkGaps);
        simulation.time().schedule(CHECK_INTERVAL_NANOS, this::checkArchive);
    }

    private void checkEntries(Timeline timeline) throws IOException {
        JournalHead head = timeline.head();
        long checked = Math.max(head.start().index(), checkedIndexByTimeline.getOrDefault(head.timeline(), 0L));
        for (Gap gap : head.gaps()) {
            checkEntries(timeline, checked + 1, gap.lastBeforeGap().index());
            checked = Math.max(checked, gap.resumeAfter().index());
        }
        checkEntries(timeline, checked + 1, head.lastPosition().index());
        checkedIndexByTimeline.put(head.timeline(), head.lastPosition().index());
    }

    private void checkEntries(Timeline timeline, long fromIndex, long toIndex) throws IOException {
        if (fromIndex > toIndex) {
            return;
        }
        EntryReader reader = timeline.read(fromIndex, toIndex, Runnable::run);
        EntryReader.Result result = reader.next();
        for (; result instanceof EntryReader.Entries chunk; result = reader.next()) {
            long previous = chunk.previousPosition().index();
            if (previous > 0
                    && simulation.group().entry(previous).term()
                            != chunk.previousPosition().term()) {
                checker().onEntryFoundInJournal(previous, false);
            }
            chunk.entries().forEach(entry -> checker().onEntryFoundInJournal(entry.index(), isCommitted(entry)));
        }
        if (!(result instanceof EntryReader.Finished)) {
            checker().onJournalUnreadable(result + " between " + fromIndex + " and " + toIndex);
        }
    }

    private boolean isCommitted(ArchivedEntry entry) {
        if (entry.index() > simulation.group().lastIndex()) {
            return false;
        }
        LogEntry committed = simulation.group().entry(entry.index());
        return entry.term() == committed.term()
                && entry.type() == committed.type().code()
                && entry.payload().equals(committed.payload());
    }

    /** Checks that a restore to the end of the current timeline finds the files that are still live. */
    private void checkHistoryFiles(JournalHead head) throws IOException {
        long lastIndex = head.lastPosition().index();
        if (timeline().equals(Optional.of(head.timeline())) && head.isRestorable(lastIndex)) {
            for (HistoryFile file : simulation
                    .leader()
                    .orElseThrow()
                    .state()
                    .history()
                    .manifest()
                    .filesIn(HistoryFile.State.LIVE)) {
                if (file.commitIndex() <= lastIndex
                        && !observedArchive.history().contains(file.name().toString())) {
                    checker().onJournalUnreadable("history file " + file.name() + " is missing");
                }
            }
        }
    }

    /** A replica that is behind may list files that are dropped and have expired. */
    private void checkOffloadedFiles() throws IOException {
        Optional<BrokerProcess> leader = simulation
                .leader()
                .filter(process ->
                        process.log().appliedIndex() == simulation.group().lastIndex());
        if (leader.isPresent() && simulation.script().offloads()) {
            Set<String> stored = observedArchive.history().storedNames();
            for (HistoryFile file : leader.get().state().history().manifest().filesIn(HistoryFile.State.LIVE)) {
                String name = file.name().toString();
                simulation.checker().checkStored(name, !file.isOffloaded() || stored.contains(name));
            }
        }
    }

    /** Reads a file without faults; empty if the store has no intact copy. */
    Optional<ByteBuffer> readHistoryFile(HistoryFileName name) {
        try {
            return Optional.of(observedArchive.history().read(name.toString()));
        } catch (DamagedObjectException e) {
            return Optional.empty();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void checkRestoreWindow(JournalHead head) {
        long windowStartMillis = simulation.timeOfDayMillis() - RESTORE_WINDOW.toMillis() + CLOCK_TOLERANCE_MILLIS;
        List<RestorablePeriod> now = head.restorablePeriods();
        for (RestorablePeriod before : restorablePeriodsByTimeline.getOrDefault(head.timeline(), List.of())) {
            long millis = Math.max(windowStartMillis, before.from().timeMillis());
            if (millis <= before.to().timeMillis()) {
                checker()
                        .checkStillRestorable(
                                millis,
                                now.stream()
                                        .anyMatch(period -> period.from().timeMillis() <= millis
                                                && millis <= period.to().timeMillis()));
            }
        }
        restorablePeriodsByTimeline.put(head.timeline(), now);
    }

    private void checkGaps(BrokerProcess leader) {
        BackupState state = leader.state().backup().current();
        long trimIndex = leader.state().queues().trimIndex();
        if (state.mode().isArchiving()) {
            appliedIndexAtStart = appliedIndexAtStart < 0 ? leader.log().appliedIndex() : appliedIndexAtStart;
            state.gaps()
                    .forEach(gap -> checker()
                            .onGapReported(
                                    gap.firstIndex(),
                                    gap.lastIndex(),
                                    simulation.time().millis()));
            checker().onEntriesDeleted(appliedIndexAtStart + 1, trimIndex);
        }
    }

    // The end of a history, after the delivery guarantees were checked.

    /** Checks that the backup has caught up, survives a long outage, and can be handed over or taken over. */
    void checkFinalState() {
        if (!enabled) {
            return;
        }
        simulation.stopClients(random);
        awaitRestorable();
        // With offloading, an outage fills the log by design.
        if (simulation.script().logBytesMax() < Integer.MAX_VALUE
                && !simulation.script().offloads()) {
            fillLogDuringOutage();
            awaitRestorable();
        }
        if (random.nextBoolean()) {
            simulateHandOver();
        } else {
            simulateStandbyTakeOver();
        }
    }

    private void awaitRestorable() {
        requestsPerFault = 0;
        storeDownUntilNanos = 0;
        proposeWrite();
        runFor(VirtualTime.SECOND, () -> false);
        long index = simulation.group().lastIndex();
        // Reports of the backup's own progress at the end of the log are uploaded like all other entries.
        checker().checkRestorable(index, awaitWithinRecoveryTimeout(() -> restorableIndex() >= index));
    }

    private void fillLogDuringOutage() {
        takeStoreDown(Long.MAX_VALUE / 2);
        long[] acceptedMillis = {simulation.time().millis()};
        runFor(40 * VirtualTime.SECOND, () -> {
            if (simulation
                    .leader()
                    .flatMap(process -> process.leader().retention().gate().rejectionReason())
                    .isEmpty()) {
                acceptedMillis[0] = simulation.time().millis();
                proposeWrite();
            }
            checker().onSendsRejected(simulation.time().millis() - acceptedMillis[0]);
            return false;
        });
    }

    private void simulateHandOver() {
        requestsPerFault = 20;
        runFor(VirtualTime.SECOND, () -> {
            proposeWrite();
            return false;
        });
        configure(Action.HAND_OVER);
        if (random.nextBoolean()) {
            simulation
                    .time()
                    .schedule(
                            random.nextLong(200 * VirtualTime.MILLI),
                            () -> simulation.leaderMachine().ifPresent(machine -> simulation.kill(machine, random)));
        }
        BooleanSupplier handedOver = () -> {
            proposeWrite();
            return simulation
                    .leader()
                    .filter(process -> process.leader().archiver().status().getState() == BackupInfo.State.HANDED_OVER)
                    .isPresent();
        };
        if (!runFor(10 * VirtualTime.SECOND, handedOver)) {
            requestsPerFault = 0;
            checker().checkRestorable(simulation.group().lastIndex(), awaitWithinRecoveryTimeout(handedOver));
        }
        long restorableIndex = restorableIndex();
        runFor(2 * VirtualTime.SECOND, () -> {
            proposeWrite();
            return false;
        });
        checker().onHandOver(restorableIndex);
    }

    private void simulateStandbyTakeOver() {
        // Let the broker group become idle, so that no write of its own finds the seal.
        runFor(2 * VirtualTime.SECOND, () -> false);
        simulation.checker().recordEvent("a standby takes over");
        try {
            observedArchive.seal(
                    timeline().orElseThrow(),
                    new Seal(Seal.Reason.TAKE_OVER, new UUID(7, 7), simulation.timeOfDayMillis()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        runFor(2 * CONFIG.interval().toNanos() + VirtualTime.SECOND, () -> false);
        boolean[] rejected = {false};
        simulation
                .leader()
                .orElseThrow()
                .leader()
                .proposer()
                .propose(fillerCommand(), outcome -> rejected[0] = outcome.isBusy());
        runFor(VirtualTime.SECOND, () -> false);
        checker().checkFenced(rejected[0]);
    }

    /** Proposes a command as a client request would. */
    private void proposeWrite() {
        simulation.leader().ifPresent(process -> {
            Command command = fillerCommand();
            int crc = LogEntry.crcOf(command.encode());
            process.leader().proposer().propose(command, outcome -> {
                if (outcome.isDone()) {
                    long index = process.log().appliedIndex();
                    while (simulation.group().entry(index).payloadCrc() != crc) {
                        index--;
                    }
                    checker().onWriteAcked(index);
                }
            });
        });
    }

    private Command fillerCommand() {
        return new UpdateConsumerMetadata(
                simulation.timeOfDayMillis(),
                List.of(new UpdateConsumerMetadata.Change(
                        "x".repeat(60), new UUID(5, 5), random.nextLong(1, 1L << 40))));
    }

    private Optional<UUID> timeline() {
        return simulation
                .leader()
                .flatMap(process -> process.state().backup().current().timeline())
                .map(BackupTimeline::id);
    }

    /** Returns the end of the current timeline if a restore can reach it; otherwise 0. */
    private long restorableIndex() {
        try {
            Optional<UUID> id = timeline();
            Optional<Timeline> found = id.isPresent() ? observedArchive.timeline(id.get()) : Optional.empty();
            return found.map(Timeline::head)
                    .filter(head -> head.isRestorable(head.lastPosition().index()))
                    .map(head -> head.lastPosition().index())
                    .orElse(0L);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private boolean awaitWithinRecoveryTimeout(BooleanSupplier done) {
        return runFor(BackupChecker.RECOVERY_TIMEOUT_MILLIS * VirtualTime.MILLI, done);
    }

    /** Advances the time until the condition holds, but at most by so much. Returns whether it holds. */
    private boolean runFor(long nanos, BooleanSupplier done) {
        long endNanos = simulation.time().nanos() + nanos;
        while (simulation.time().nanos() < endNanos) {
            if (done.getAsBoolean()) {
                return true;
            }
            simulation.time().runUntil(simulation.time().nanos() + STEP_NANOS);
        }
        return false;
    }

    @Override
    public void close() {
        if (enabled) {
            lastEnvironment.ifPresent(Archiver::deleteStaleSnapshots);
        }
    }
}
