package io.argosy.broker.simulation.operators;

import io.argosy.broker.state.command.ConfigureBackup.Action;
import io.argosy.proto.v1.BackupInfo;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/** Runs a random sequence of commands, mistakes and faults on two sites, while clients send to both. */
final class Operator {
    private static final int STEPS = 8;
    private static final List<Long> CLOCK_SKEWS_MILLIS =
            List.of(3_600_000L, 3_600_000L, -3_600_000L, 30_000L, -30_000L);

    private final Simulation simulation;
    private final List<Site> sites;
    private final List<ObservedStore> stores = new ArrayList<>();
    private final List<Instant> candidateRestoreTimes = new ArrayList<>();

    /** The mark that the last hand-over has printed, which may be outdated. */
    private Optional<Primary.IssuedHandOverMark> lastHandOverMark = Optional.empty();

    Operator(Simulation simulation) {
        this.simulation = simulation;
        this.sites = List.of(new Site(simulation, "east"), new Site(simulation, "west"));
    }

    void run() {
        Site first = sites.get(0);
        Primary primary = first.replaceClusterWith(Primary.bootstrap(first));
        try {
            primary.send();
            primary.runBackupCommand(Action.ENABLE);
            simulation.await(Duration.ofSeconds(3), () -> primary.hasBackupState(BackupInfo.State.ARCHIVING));
            sites.stream()
                    .filter(site -> site.clockSkewMillis.length > 1 && simulation.oneIn(2))
                    .forEach(this::changeClocks);
            for (int step = 0; step < STEPS; step++) {
                runClientsAndStandbys();
                runRandomStep();
            }
            runClientsAndStandbys();
        } finally {
            sites.forEach(Site::stop);
            primary.deleteCheckpointFiles();
        }
    }

    private List<Primary> primaries() {
        return sites.stream().flatMap(site -> site.primary().stream()).toList();
    }

    private Site otherSite(Site site) {
        return sites.get(1 - sites.indexOf(site));
    }

    private void runClientsAndStandbys() {
        primaries().forEach(Primary::send);
        simulation.advanceTime(simulation.random.nextInt(simulation.oneIn(3) ? 100 : 3000));
        for (Primary primary : primaries()) {
            primary.send();
            candidateRestoreTimes.add(Instant.ofEpochMilli(primary.site.medianClockMillis()));
            if (!stores.contains(primary.store)) {
                stores.add(primary.store);
            }
        }
        for (Site site : sites) {
            site.standby().ifPresent(Standby::replayPartly);
            if (site.network.down && simulation.oneIn(3)) {
                site.log("reaches the stores again");
                site.network.down = false;
            }
        }
    }

    private void runRandomStep() {
        List<Primary> serving = primaries().stream()
                .filter(primary -> !primary.hasBackupState(BackupInfo.State.TAKEN_OVER))
                .toList();
        Site site = serving.isEmpty() || simulation.oneIn(6) ? simulation.pick(sites) : simulation.pick(serving).site;
        Site other = otherSite(site);
        if (site.primary().isEmpty()) {
            promoteUnplanned(simulation.oneIn(2) ? restore(site) : getOrStartStandby(site));
            return;
        }
        Primary primary = site.primary().get();
        switch (simulation.random.nextInt(24)) {
            case 0 -> primary.runBackupCommand(Action.ENABLE);
            case 1 ->
                primary.runBackupCommand(primary.hasBackupState(BackupInfo.State.OFF) ? Action.ENABLE : Action.DISABLE);
            case 2 -> primary.runBackupCommand(Action.RESET);
            case 3 -> primary.runBackupCommand(Action.CANCEL_HAND_OVER);
            case 4 -> primary.runBackupCommand(Action.HAND_OVER);
            case 5 -> moveBackup(primary);
            case 6, 7 -> restore(other);
            case 8, 9, 10 -> handOver(primary, getOrStartStandby(other));
            case 11, 12 -> promoteUnplanned(getOrStartStandby(other));
            case 13 -> promoteUnplanned(restore(site));
            case 14 -> primary.store.corruptObject();
            case 15 -> {
                primary.store.corruptObject();
                promoteUnplanned(restore(other));
            }
            case 16 -> disconnect(simulation.pick(sites));
            case 17 -> changeClocks(simulation.pick(sites));
            case 18 -> primary.trim();
            case 19 -> primary.changeUsers();
            case 20 -> {
                primary.restart(primary.store);
                other.standby().ifPresent(Standby::restartReplica);
            }
            default -> {
                if (!simulation.hadMajorityClockSkew) {
                    Procedures.runProcedure(primary, other);
                }
            }
        }
    }

    private static void disconnect(Site site) {
        site.log("cannot reach the stores");
        site.network.down = true;
    }

    /** Corrects a site whose time is wrong. Otherwise, sets one more of its clocks to a wrong time. */
    private void changeClocks(Site site) {
        if (site.medianClockMillis() != simulation.millis()) {
            Arrays.fill(site.clockSkewMillis, 0);
        } else {
            site.clockSkewMillis[simulation.random.nextInt(site.clockSkewMillis.length)] =
                    simulation.pick(CLOCK_SKEWS_MILLIS);
        }
        simulation.hadMajorityClockSkew |= 2
                        * Arrays.stream(site.clockSkewMillis)
                                .filter(skew -> skew != 0)
                                .count()
                > site.clockSkewMillis.length;
        site.log("has clocks that are ahead by " + Arrays.toString(site.clockSkewMillis) + " ms");
    }

    private ObservedStore randomStore() {
        return simulation.oneIn(2) ? new ObservedStore(simulation) : simulation.pick(stores);
    }

    private void moveBackup(Primary primary) {
        Primary restarted = primary.restart(randomStore());
        if (!simulation.oneIn(4)) {
            restarted.runBackupCommand(restarted.hasBackupState(BackupInfo.State.OFF) ? Action.ENABLE : Action.RESET);
        }
    }

    private Standby getOrStartStandby(Site site) {
        return site.standby().orElseGet(() -> restore(site));
    }

    private Standby restore(Site site) {
        ObservedStore from = simulation.oneIn(3) ? simulation.pick(stores) : stores.get(stores.size() - 1);
        return site.replaceClusterWith(new Standby(
                site,
                new Standby.Settings(
                        from,
                        simulation.oneIn(6) ? randomStore() : from,
                        simulation.oneIn(4) ? Optional.of(simulation.pick(candidateRestoreTimes)) : Optional.empty(),
                        !from.isIntact() && simulation.oneIn(2),
                        simulation.oneIn(16))));
    }

    /** Hands over without checking the standby. A second operator may try to undo the hand-over at the same time. */
    private void handOver(Primary primary, Standby standby) {
        if (!primary.runBackupCommand(Action.HAND_OVER)
                || !simulation.await(
                        Duration.ofSeconds(3), () -> primary.handOverMark().isPresent())) {
            return;
        }
        lastHandOverMark = primary.handOverMark();
        standby.replay();
        Action undo = simulation.oneIn(4) ? Action.RESET : Action.CANCEL_HAND_OVER;
        PromotionAttempt attempt = new PromotionAttempt(standby, true, lastHandOverMark, List.of());
        switch (simulation.random.nextInt(4)) {
            case 0 -> {
                interruptPromotion(standby.site, () -> {
                    simulation.recordOutcomeIf(primary.runBackupCommand(undo), Outcome.CANCEL_WINS_AGAINST_PROMOTION);
                    primary.send();
                });
                attempt.run();
            }
            case 1 -> {
                primary.site.network.interruptAfter(
                        0, simulation.random.nextInt(24), () -> simulation.recordFailureOf(attempt::run));
                primary.runBackupCommand(undo);
                primary.site.network.cancelInterruption();
                simulation.recordOutcomeIf(primary.history.handedOver, Outcome.PROMOTION_WINS_AGAINST_CANCEL);
            }
            case 2 -> {
                disconnect(primary.site);
                attempt.run();
                primary.runBackupCommand(undo);
            }
            default -> promote(standby, true, lastHandOverMark);
        }
    }

    private void promoteUnplanned(Standby standby) {
        boolean takeOver = !simulation.oneIn(3);
        promote(standby, takeOver, lastHandOverMark.filter(mark -> takeOver && simulation.oneIn(3)));
    }

    /** Promotes during one other event, and then may accept the losses that a rejection names. */
    private void promote(Standby standby, boolean takeOver, Optional<Primary.IssuedHandOverMark> mark) {
        standby.replay();
        Optional<Primary> primary = otherSite(standby.site).primary();
        interruptPromotion(standby.site, () -> {
            primary.ifPresent(Primary::sendAndUpload);
            switch (simulation.random.nextInt(8)) {
                case 0 -> disconnect(standby.site);
                case 1, 2 -> standby.settings.sourceStore().corruptObject();
                case 3 -> primary.ifPresent(running -> running.runBackupCommand(Action.RESET));
                default -> {}
            }
        });
        PromotionAttempt attempt = new PromotionAttempt(standby, takeOver, mark, List.of());
        if (attempt.run().isEmpty() && !attempt.lossesSuggestedToAccept().isEmpty() && !simulation.oneIn(4)) {
            new PromotionAttempt(standby, takeOver, mark, attempt.lossesSuggestedToAccept()).run();
        }
    }

    /** Runs the event during the site's next promotion: at any request to a store, but often close to the seal. */
    static void interruptPromotion(Site site, Runnable event) {
        SplittableRandom random = site.simulation.random;
        if (random.nextBoolean()) {
            site.network.interruptAfter(0, random.nextInt(150), event);
        } else {
            site.network.interruptAfter(random.nextInt(1, 5), random.nextInt(1 << random.nextInt(6)), event);
        }
    }
}
