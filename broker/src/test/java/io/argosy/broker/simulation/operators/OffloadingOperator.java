package io.argosy.broker.simulation.operators;

import io.argosy.archive.ArchiveKeys;
import io.argosy.archive.JournalHead;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.command.ConfigureBackup.Action;
import io.argosy.proto.v1.BackupInfo;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Runs take-overs, copies, resets and key rotations on a broker group that offloads, and checks {@link Rule#NO_LOST_OBJECT}. The backup
 * window is short, so that objects expire. No store is damaged, because it holds the only copy.
 */
final class OffloadingOperator {
    private static final int STEPS = 14;
    private static final Duration RESTORE_WINDOW = Duration.ofSeconds(20);

    /** Longer than the window and one checkpoint interval. */
    private static final long EXPIRY_MILLIS = 40_000;

    /** The offloaded files that a restore to an entry of a timeline needs. */
    private record Need(UUID timeline, long index, long millis, List<HistoryFileName> files) {}

    private final Simulation simulation;
    private final List<Site> sites;
    private final List<Instant> candidateRestoreTimes = new ArrayList<>();
    private final List<Need> needs = new ArrayList<>();

    /** The lines of the key file, the newest key first. */
    private final List<String> keys = new ArrayList<>(List.of("unencrypted"));

    /** The site that has taken over last. The other one may run a copy, or a primary that was taken over. */
    private Site owner;

    OffloadingOperator(Simulation simulation) {
        this.simulation = simulation;
        this.sites = List.of(new Site(simulation, "east"), new Site(simulation, "west"));
        this.owner = sites.get(0);
    }

    private Primary primary() {
        return owner.primary().orElseThrow();
    }

    private Site otherSite() {
        return sites.get(1 - sites.indexOf(owner));
    }

    void run() {
        Primary first = owner.replaceClusterWith(Primary.bootstrap(owner));
        try {
            first.runBackupCommand(Action.ENABLE, RESTORE_WINDOW);
            simulation.await(Duration.ofSeconds(10), () -> first.hasBackupState(BackupInfo.State.ARCHIVING));
            first.setOffloading(true);
            for (int step = 0; step < STEPS; step++) {
                runClientsAndJobs();
                runRandomStep();
                checkObjects();
            }
            runClientsAndJobs();
            checkObjects();
        } finally {
            sites.forEach(Site::stop);
            first.deleteCheckpointFiles();
        }
    }

    /** The last job may still run during the next step. */
    private void runClientsAndJobs() {
        for (Site site : sites) {
            site.primary().ifPresent(Primary::send);
            site.standby().ifPresent(Standby::replayPartly);
            site.network.down &= simulation.oneIn(2);
        }
        simulation.advanceTime(simulation.random.nextInt(4000));
        candidateRestoreTimes.add(Instant.ofEpochMilli(simulation.millis()));
        for (Site site : sites) {
            site.primary().ifPresent(primary -> {
                primary.send();
                primary.jobs.startRound(simulation.oneIn(3), () -> simulation.recordFailureOf(this::checkLiveFiles));
            });
        }
        simulation.advanceTime(simulation.random.nextInt(simulation.oneIn(2) ? 10 : 1000));
        recordNeed();
    }

    private void runRandomStep() {
        Primary primary = primary();
        switch (simulation.random.nextInt(20)) {
            case 0, 1, 2 -> promote(true);
            case 3, 4 -> promote(false);
            case 5 -> restore();
            case 6, 7 -> rotateKey();
            case 8, 9, 10 -> primary.truncate();
            case 11, 12, 13 -> awaitExpiry();
            case 14 -> primary.setOffloading(simulation.oneIn(2));
            case 15 -> primary.runBackupCommand(Action.RESET);
            case 16 -> {
                owner.log("cannot reach the stores");
                owner.network.down = true;
            }
            case 17 -> moveBackup();
            case 18 -> disableBackup();
            default -> primary.restart(primary.store);
        }
    }

    private Standby restore() {
        Optional<Instant> time =
                simulation.oneIn(2) ? Optional.of(simulation.pick(candidateRestoreTimes)) : Optional.empty();
        Standby standby = otherSite()
                .replaceClusterWith(new Standby(otherSite(), Standby.Settings.validSettings(primary().store, time)));
        standby.replay();
        return standby;
    }

    /** The standby may have replayed its last entry long ago. The primary continues to offload during the promotion. */
    private void promote(boolean takeOver) {
        Standby standby = otherSite().standby().orElseGet(this::restore);
        standby.replay();
        Operator.interruptPromotion(standby.site, () -> {
            primary().jobs.startRound(simulation.oneIn(2), () -> {});
            primary().sendAndUpload();
        });
        Optional<Primary> promoted = new PromotionAttempt(standby, takeOver, Optional.empty(), List.of()).run();
        if (promoted.isEmpty()) {
            standby.site.stop();
            return;
        }
        simulation.recordOutcomeIf(
                !promoted.get().jobs.offloadedFiles().isEmpty(),
                takeOver ? Outcome.TAKE_OVER_OF_OFFLOADED_FILES : Outcome.COPY_OF_OFFLOADED_FILES);
        if (takeOver) {
            owner = standby.site;
        } else if (simulation.oneIn(2)) {
            promoted.get().runBackupCommand(Action.ENABLE); // A mistake, because the store belongs to the original.
        }
    }

    /** An hour ends the suspension of the expiry that follows some commands. */
    private void awaitExpiry() {
        simulation.log("objects may expire");
        if (simulation.oneIn(2)) {
            simulation.skipTime(Duration.ofMinutes(61));
        }
        primary().send();
        simulation.advanceTime(EXPIRY_MILLIS / 2);
        primary().send();
        simulation.advanceTime(EXPIRY_MILLIS / 2);
    }

    /** Follows the manual, but may not wait for the old objects to expire. */
    private void rotateKey() {
        keys.add(0, ArchiveKeys.generate(simulation.random));
        restartWithKeys();
        if (simulation.oneIn(2)) {
            return;
        }
        for (int i = 0; i < 3; i++) {
            awaitExpiry();
            runClientsAndJobs();
        }
        if (primary().store.passesVerificationWith(parse(keys.subList(0, 1)))) {
            keys.subList(1, keys.size()).clear();
            restartWithKeys();
            simulation.recordOutcomeIf(!primary().jobs.offloadedFiles().isEmpty(), Outcome.OLD_KEY_REMOVED);
        }
    }

    private void restartWithKeys() {
        simulation.log("the key file has " + keys.size() + " keys");
        otherSite().stop();
        simulation.keys = parse(keys);
        primary().restart(primary().store);
    }

    private static ArchiveKeys parse(List<String> lines) {
        try {
            return ArchiveKeys.parse(String.join("\n", lines), "keys");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns to the old store if the reset is rejected. */
    private void moveBackup() {
        ObservedStore old = primary().store;
        otherSite().stop();
        if (primary().restart(new ObservedStore(simulation)).runBackupCommand(Action.RESET)) {
            needs.clear();
        } else {
            primary().restart(old);
        }
    }

    private void disableBackup() {
        if (primary().runBackupCommand(Action.DISABLE)) {
            Rule.NO_LOST_OBJECT.require(
                    primary().jobs.offloadedFiles().isEmpty(),
                    () -> "the backup is disabled while files are offloaded");
            primary().runBackupCommand(Action.ENABLE, RESTORE_WINDOW);
        }
    }

    private void recordNeed() {
        Primary primary = primary();
        primary.timeline()
                .ifPresent(timeline -> needs.add(
                        new Need(timeline, primary.lastIndex(), simulation.millis(), primary.jobs.offloadedFiles())));
    }

    /** Runs after each job, which may be during a promotion or the move of the backup. */
    private void checkLiveFiles() {
        Primary primary = primary();
        for (HistoryFileName name : primary.jobs.offloadedFiles()) {
            Rule.NO_LOST_OBJECT.require(
                    primary.store.readHistoryFile(name).isPresent(), () -> "the store lacks the live file " + name);
        }
    }

    private void checkObjects() {
        checkLiveFiles();
        ObservedStore store = primary().store;
        Map<UUID, JournalHead> heads = store.heads();
        Map<HistoryFileName, Boolean> isStored = new HashMap<>();
        for (Need need : needs) {
            JournalHead head = heads.get(need.timeline);
            for (HistoryFileName name : need.files) {
                if (!isStored.computeIfAbsent(
                        name, file -> store.readHistoryFile(file).isPresent())) {
                    simulation.recordOutcome(Outcome.OFFLOADED_FILE_EXPIRED);
                    Rule.NO_LOST_OBJECT.require(
                            head == null || !mustBeRestorable(need, head, heads.keySet()),
                            () -> "the store lacks " + name + ", which entry " + need.index + " of timeline "
                                    + need.timeline + " needs");
                }
            }
        }
    }

    /**
     * A sealed timeline is never updated, so beyond the window it can list checkpoints of an ancestor that has expired. No restore can
     * begin with one of these, so their files may expire too.
     */
    private boolean mustBeRestorable(Need need, JournalHead head, Set<UUID> timelines) {
        boolean isInWindow = need.millis >= simulation.millis() - RESTORE_WINDOW.toMillis();
        boolean hasStoredCheckpoint = head.checkpoints().stream()
                .filter(checkpoint -> checkpoint.index() <= need.index)
                .map(checkpoint -> checkpoint.manifest().key())
                .anyMatch(key -> timelines.stream().map(UUID::toString).anyMatch(key::contains));
        return head.isRestorable(need.index) && (isInWindow || head.seal().isEmpty() || hasStoredCheckpoint);
    }
}
