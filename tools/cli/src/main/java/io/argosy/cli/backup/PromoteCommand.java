package io.argosy.cli.backup;

import static io.argosy.proto.v1.RestoreState.RESTORE_STATE_FAILED;
import static io.argosy.proto.v1.RestoreState.RESTORE_STATE_FOLLOWING;
import static io.argosy.proto.v1.RestoreState.RESTORE_STATE_PROMOTED;
import static io.argosy.proto.v1.RestoreState.RESTORE_STATE_PROMOTING;
import static io.argosy.proto.v1.RestoreState.RESTORE_STATE_READY;
import static io.argosy.proto.v1.RestoreState.RESTORE_STATE_REPLAYING;
import static io.argosy.proto.v1.RestoreState.RESTORE_STATE_WAITING;

import io.argosy.admin.AdminClient;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.Sleeper;
import io.argosy.admin.format.ColumnLayout;
import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.admin.format.OutputFields;
import io.argosy.archive.HandOverMark;
import io.argosy.broker.restore.PromotionReports;
import io.argosy.cli.backup.RestoringGroup.Replica;
import io.argosy.cli.basics.AcceptLossOption;
import io.argosy.cli.basics.ConfirmationOption;
import io.argosy.cli.connection.BrokerGroupOption;
import io.argosy.cli.connection.ClusterClientCommand;
import io.argosy.proto.v1.PromoteStandbyRequest;
import io.argosy.proto.v1.Promotion;
import io.argosy.proto.v1.PromotionReport;
import io.argosy.proto.v1.RestoreInfo;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code argosy backup promote}: makes restored or standby broker groups stop replaying and serve clients. */
@Command(
        name = "promote",
        description = {
            "Ends the replay of restored or standby broker groups, so that they serve clients.",
            "The command waits for a replay that is still running, and needs a majority of the replicas of each broker"
                    + " group. If it is interrupted, run it again.",
            "It first checks all broker groups: the replay, the hand-over mark, the store's owner, the cluster secret, the"
                    + " users, the free space and the clocks. If a check fails, nothing is changed."
        },
        footer = {
            "argosy backup promote --config /etc/argosy/brokers.yaml --take-over --dry-run",
            "argosy backup promote --admin standby1:10913 --take-over --yes",
            "argosy backup promote --admin drill-g1:10913,drill-g2:10913 --copy --yes"
        })
final class PromoteCommand extends ClusterClientCommand implements Runnable {

    /** The default timeout of each step. It allows for replicas that are still starting. */
    private static final Duration STEP_TIMEOUT = Duration.ofMinutes(1);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

    private record PromotedGroup(String group, Promotion promotion, String warning) {}

    private static final OutputFields<PromotedGroup> FIELDS = new OutputFields<PromotedGroup>()
            .columnAndJson("BROKER GROUP", "brokerGroup", PromotedGroup::group)
            .columnAndJson("PROMOTED AS", "mode", promoted -> modeName(promoted.promotion.getTakeOver()))
            .columnAndJson(
                    "RESTORED TO",
                    "restoredTo",
                    promoted -> Instant.ofEpochMilli(promoted.promotion.getEndMillis())
                            .toString())
            .columnAndJson(
                    "LAST INDEX",
                    "lastIndex",
                    promoted -> promoted.promotion.getEndIndex(),
                    ColumnLayout.PLAIN.withHideOrder(1))
            .json("timeline", promoted -> promoted.promotion.getTimeline())
            .jsonIfSet("warning", PromotedGroup::warning);

    @Option(
            names = "--admin",
            split = ",",
            paramLabel = "HOST:PORT",
            description = "Admin address of any replica of each restored broker group, separated by commas")
    private List<String> givenAddresses = new ArrayList<>();

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description =
                    "Configuration file of the restored brokers, instead of --admin. It selects all its broker groups")
    private Optional<Path> configFile = Optional.empty();

    @Mixin
    private final BrokerGroupOption brokerGroup = new BrokerGroupOption();

    @Option(
            names = "--take-over",
            description = "Replace the original broker group: fence it if it still runs, and continue its backup")
    private boolean takeOver;

    @Option(
            names = "--copy",
            description = "Start an independent copy that never writes to the backup, for example for a drill. Give it"
                    + " its own name servers")
    private boolean copyMode;

    @Option(
            names = "--expect-mark",
            paramLabel = "MARK",
            description = "Promote only if the replay has reached this mark, which 'argosy backup hand-over' prints."
                    + " Repeat the option for each broker group")
    private List<String> handOverMarks = new ArrayList<>();

    @Option(names = "--dry-run", description = "Show the result of each check, and change nothing")
    private boolean dryRun;

    @Mixin
    private final AcceptLossOption acceptedLosses = new AcceptLossOption();

    @Mixin
    private final ConfirmationOption confirmation = new ConfirmationOption();

    @Override
    public void run() {
        CommandFailure.throwUsageErrorIf(
                takeOver == copyMode,
                "specify either --take-over, which replaces the original broker groups, or --copy, which leaves them alone");
        List<String> addresses = adminAddresses();
        var request = PromoteStandbyRequest.newBuilder()
                .setTakeOver(takeOver)
                .addAllAcceptedLosses(acceptedLosses.acceptedLossNames());
        connection.setDefaultTimeout(STEP_TIMEOUT);
        try (AdminClient admin = connection.openAdminClient();
                AdminClient probe = connection.openAdminClient(RestoringGroup.REPLICA_TIMEOUT)) {
            var _ = admin.secret();
            List<RestoringGroup> groups = admin.withRetries(() -> RestoringGroup.find(probe, addresses));
            Map<String, String> markOfGroup = handOverMarksByGroup(groups);
            connection.printNote(
                    "note: messages with a time to live keep their deadlines. Those that have expired since"
                            + " the restored time are dead-lettered or discarded instead of delivered");
            if (!dryRun) {
                confirmation.requireConfirmed(
                        "the replicas at " + String.join(", ", addresses), () -> confirmationText(groups));
            }
            // Every broker group must have replayed its backup and passed the checks before any of them is promoted.
            List<GroupPromotion> promotions = groups.stream()
                    .map(group -> new GroupPromotion(
                            admin,
                            group.name(),
                            awaitReplay(admin, probe, group).address(),
                            request.setExpectedMark(markOfGroup.getOrDefault(group.name(), ""))
                                    .build()))
                    .toList();
            SortedMap<String, PromotionReport> reports = new TreeMap<>();
            promotions.forEach(promotion ->
                    reports.put(promotion.group(), promotion.runPromotionChecks(dryRun, connection::printNote)));
            PromotionChecklist checklist = new PromotionChecklist(reports);
            if (dryRun) {
                checklist.print(connection.output());
            }
            checklist.omittedGroupsWarning().ifPresent(connection::printNote);
            CommandFailure.rejectIfPresent(checklist.rejectionReason());
            if (handOverMarks.isEmpty()) {
                connection.printNote(PromotionReports.KAFKA_APPLICATIONS_NOTICE);
            }
            if (!dryRun) {
                checklist.printNotes(connection::printNote);
                promote(probe, groups, promotions, checklist);
            } else if (reports.values().stream().anyMatch(report -> report.getChecksCount() > 0)) {
                connection.printNote(
                        "no check failed, and nothing was changed. To promote, replace --dry-run with --yes");
            }
        }
    }

    private List<String> adminAddresses() {
        CommandFailure.throwUsageErrorIf(
                configFile.isPresent() != givenAddresses.isEmpty(), "pass exactly one of --config and --admin");
        if (configFile.isPresent()) {
            return new RestoreConfigFile(configFile.get(), brokerGroup.names(), connection.command()).adminAddresses();
        }
        CommandFailure.throwUsageErrorIf(!brokerGroup.names().isEmpty(), "--broker-group needs --config");
        return givenAddresses;
    }

    /** Returns the mark of each broker group. Either every broker group has a mark, or none has. */
    private Map<String, String> handOverMarksByGroup(List<RestoringGroup> groups) {
        Map<String, String> byGroup = new TreeMap<>();
        try {
            handOverMarks.stream().map(HandOverMark::parse).forEach(mark -> byGroup.put(mark.group(), mark.toString()));
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage("invalid --expect-mark: " + e.getMessage());
        }
        List<String> names = groups.stream().map(RestoringGroup::name).toList();
        CommandFailure.throwUsageErrorIf(
                !handOverMarks.isEmpty()
                        && (handOverMarks.size() != names.size()
                                || !byGroup.keySet().containsAll(names)),
                "each broker group needs one --expect-mark, but the broker groups are " + names + " and the marks are "
                        + handOverMarks);
        return byGroup;
    }

    private void promote(
            AdminClient probe,
            List<RestoringGroup> groups,
            List<GroupPromotion> promotions,
            PromotionChecklist checklist) {
        for (GroupPromotion promotion : promotions) {
            try {
                promotion.promote();
            } catch (CommandFailure e) {
                promotions
                        .subList(0, promotions.indexOf(promotion))
                        .forEach(earlier -> connection.printNote("broker group " + earlier.group()
                                + " is already promoted" + (takeOver ? ", and its primary is fenced" : "")));
                if (takeOver && !e.isRejected()) {
                    connection.printNote("the primary of broker group " + promotion.group()
                            + " may be fenced: run the command again");
                }
                throw e;
            }
        }
        List<PromotedGroup> promoted = new ArrayList<>();
        for (int i = 0; i < groups.size(); i++) {
            Promotion decided = awaitLeader(probe, groups.get(i));
            PromotedGroup group = new PromotedGroup(groups.get(i).name(), decided, checklist.allLosses(decided));
            requireRequestedMode(group);
            promotions.get(i).requireMatchesRequest(group.promotion);
            promoted.add(group);
        }
        connection.output().printList("Promotion", promoted, FIELDS);
        for (PromotedGroup group : promoted) {
            String losses = checklist.ownLosses(group.promotion);
            if (!losses.isEmpty()) {
                connection.printNote("warning: broker group " + group.group + " was promoted with a loss: "
                        + ControlCharEscaper.escape(losses));
            }
        }
        if (!handOverMarks.isEmpty()) {
            connection.printNote(
                    "next, point the applications to this cluster, and stop the original brokers if they still run");
        } else if (takeOver) {
            connection.printNote(
                    "stop the original brokers if they still run: they serve clients until they have read"
                            + " the take-over from the store, and indefinitely if they cannot reach the store or their backup is diverged");
        }
    }

    static String modeName(boolean takeOver) {
        return takeOver ? "take-over" : "copy";
    }

    private String confirmationText(List<RestoringGroup> groups) {
        String names = groups.stream()
                .map(group -> group.name() + " (" + group.restoreTargetText() + ")")
                .collect(Collectors.joining(", "));
        return "this ends the replay of broker group " + names + " permanently"
                + (takeOver
                        ? " and fences the original, which rejects all clients once it has read the backup. Anything that"
                                + " the original stored after the restored time is missing"
                        : " and starts a copy without a backup");
    }

    /** Waits for a replica that has replayed the backup. There is no timeout while a replay is running. */
    private Replica awaitReplay(AdminClient admin, AdminClient probe, RestoringGroup first) {
        int shownPercent = -1;
        RestoringGroup group = first;
        while (true) {
            Optional<Replica> ready = group.firstReplicaInState(
                    RESTORE_STATE_PROMOTED, RESTORE_STATE_PROMOTING, RESTORE_STATE_FOLLOWING, RESTORE_STATE_READY);
            Optional<Replica> replaying = group.firstReplicaInState(RESTORE_STATE_REPLAYING);
            if (ready.isPresent()) {
                return ready.get();
            }
            if (replaying.isEmpty()
                    && group.firstReplicaInState(RESTORE_STATE_FAILED).isPresent()) {
                Replica failed = group.firstReplicaInState(RESTORE_STATE_FAILED).get();
                RestoreInfo restore = failed.restoreInfo().orElseThrow();
                CommandFailure.rejectIfPresent(
                        restore.getTargetMillis() != 0 || restore.getReplayedIndex() == 0,
                        "the replay of broker group " + group.name() + " has stopped: " + failed.problem());
                return failed; // A standby that cannot read the backup may still accept promotion.
            }
            int percent = replaying
                    .flatMap(Replica::restoreInfo)
                    .map(RestoreInfo::getPercent)
                    .orElse(shownPercent);
            if (percent != shownPercent) {
                shownPercent = percent;
                connection.printNote("broker group " + group.name() + " is replaying the backup: " + percent + " %");
            }
            Sleeper.sleep(POLL_INTERVAL);
            group = admin.withRetries(() -> requireStarted(first.withRefreshedStatus(probe)));
        }
    }

    private static RestoringGroup requireStarted(RestoringGroup group) {
        if (group.replicas().stream()
                .allMatch(replica -> replica.restoreInfo().isEmpty() || replica.hasState(RESTORE_STATE_WAITING))) {
            Replica any = group.firstReplicaInState(RESTORE_STATE_WAITING)
                    .orElse(group.replicas().get(0));
            throw CommandFailure.noResponse(
                    "the restore of broker group " + group.name() + " has not begun: " + any.problem());
        }
        return group;
    }

    private void requireRequestedMode(PromotedGroup promoted) {
        CommandFailure.rejectIfPresent(
                promoted.promotion.getTakeOver() != takeOver,
                "a simultaneous command took effect instead: broker group " + promoted.group + " was promoted with --"
                        + modeName(promoted.promotion.getTakeOver())
                        + (takeOver
                                ? ". This command has fenced the original group, so run 'argosy backup enable' on the copy"
                                : ", which has fenced the original group"));
    }

    /**
     * Waits until the promoted broker group has a leader and has committed its first entry after the restored log.
     *
     * @return the promotion that took effect, which after simultaneous commands may not be the one that this command
     *     has proposed
     */
    private Promotion awaitLeader(AdminClient probe, RestoringGroup group) {
        long endNanos = System.nanoTime() + connection.timeout().toNanos();
        while (true) {
            Optional<Promotion> decided = group.withRefreshedStatus(probe).replicas().stream()
                    .filter(replica -> replica.hasState(RESTORE_STATE_PROMOTED))
                    .flatMap(replica -> replica.response().stream())
                    .filter(replica -> replica.getLeaderId() != 0
                            && replica.getAppliedIndex()
                                    > replica.getRestore().getPromotion().getEndIndex())
                    .map(replica -> replica.getRestore().getPromotion())
                    .findFirst();
            if (decided.isPresent()) {
                return decided.get();
            }
            if (System.nanoTime() - endNanos > 0) {
                throw CommandFailure.unreachable("broker group " + group.name()
                        + " is promoted, but has no leader yet: 'argosy backup status --admin "
                        + group.replicas().get(0).address() + "' shows its replicas");
            }
            Sleeper.sleep(POLL_INTERVAL);
        }
    }
}
