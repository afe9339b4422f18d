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
import io.argosy.cli.backup.RestoringGroup.Replica;
import io.argosy.cli.basics.ConfirmationOption;
import io.argosy.cli.connection.ClusterClientCommand;
import io.argosy.proto.v1.PromoteStandbyRequest;
import io.argosy.proto.v1.Promotion;
import io.argosy.proto.v1.RestoreInfo;
import io.argosy.proto.v1.StandbyGrpc;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code argosy backup promote}: makes restored or standby broker groups stop replaying the backup and start serving
 * clients.
 */
@Command(
        name = "promote",
        description = {
            "Ends the replay of restored or standby broker groups, so that they serve clients.",
            "The command waits for a replay that is still running, and needs a majority of the replicas of each broker"
                    + " group. If it is interrupted, run it again."
        },
        footer = {
            "argosy backup promote --admin standby1:10913 --take-over --yes",
            "argosy backup promote --admin drill-g1:10913,drill-g2:10913 --copy --yes"
        })
final class PromoteCommand extends ClusterClientCommand implements Runnable {

    /** The default timeout of each step. It allows for replicas that are still starting. */
    private static final Duration STEP_TIMEOUT = Duration.ofMinutes(1);

    private static final Duration POLL = Duration.ofMillis(500);

    private record Promoted(String group, Promotion promotion) {}

    private static final OutputFields<Promoted> FIELDS = new OutputFields<Promoted>()
            .both("BROKER GROUP", "brokerGroup", Promoted::group)
            .both("PROMOTED AS", "mode", each -> mode(each.promotion.getTakeOver()))
            .both(
                    "RESTORED TO",
                    "restoredTo",
                    each -> Instant.ofEpochMilli(each.promotion.getEndMillis()).toString())
            .both("LAST INDEX", "lastIndex", each -> each.promotion.getEndIndex(), ColumnLayout.PLAIN.leftOut(1))
            .json("timeline", each -> each.promotion.getTimeline())
            .jsonIfSet("warning", each -> each.promotion.getWarning());

    @Option(
            names = "--admin",
            required = true,
            split = ",",
            paramLabel = "HOST:PORT",
            description = "Admin address of any replica of each restored broker group, separated by commas")
    private List<String> addresses = new ArrayList<>();

    @Option(
            names = "--take-over",
            description = "Replace the original broker group: fence it if it still runs, and continue its backup")
    private boolean takeOver;

    @Option(
            names = "--copy",
            description = "Start an independent copy that never writes to the backup, for example for a drill. Give it"
                    + " its own name servers")
    private boolean copy;

    @Mixin
    private final ConfirmationOption confirmation = new ConfirmationOption();

    @Override
    public void run() {
        CommandFailure.usageIf(
                takeOver == copy,
                "specify either --take-over, which replaces the original broker groups, or --copy, which leaves them alone");
        common.timeoutUnlessGiven(STEP_TIMEOUT);
        try (AdminClient admin = common.admin();
                AdminClient probe = common.admin(RestoringGroup.REPLICA_TIMEOUT)) {
            var unused = admin.secret();
            List<RestoringGroup> groups = admin.withRetries(() -> RestoringGroup.find(probe, addresses));
            confirmation.require("the replicas at " + String.join(", ", addresses), () -> consequence(groups));
            // Wait until every broker group has replayed its backup, before letting any of them serve clients.
            List<Replica> ready = groups.stream()
                    .map(group -> awaitReplay(admin, probe, group))
                    .toList();
            ready.forEach(replica -> promote(admin, replica.address()));
            List<Promoted> promoted = groups.stream()
                    .map(group -> new Promoted(group.name(), awaitLeader(probe, group)))
                    .toList();
            promoted.forEach(this::requireRequestedMode);
            common.output().list("Promotion", promoted, FIELDS);
            promoted.stream()
                    .filter(each -> !each.promotion.getWarning().isEmpty())
                    .forEach(each -> common.note("warning: broker group " + each.group + " may lack newer entries and"
                            + " changes of users: " + ControlCharEscaper.shown(each.promotion.getWarning())));
            if (takeOver) {
                common.note(
                        "stop the original brokers if they still run: they serve clients until they have read"
                                + " the take-over from the store, and indefinitely if they cannot reach the store or their backup is diverged");
            }
        }
    }

    private static String mode(boolean takeOver) {
        return takeOver ? "take-over" : "copy";
    }

    private String consequence(List<RestoringGroup> groups) {
        String names = groups.stream()
                .map(group -> group.name() + " (" + group.target() + ")")
                .collect(Collectors.joining(", "));
        return "this ends the replay of broker group " + names + " permanently"
                + (takeOver
                        ? " and fences the original, which rejects all clients once it has read the backup. Anything that"
                                + " the original stored after the restored time is missing"
                        : " and starts a copy without a backup");
    }

    /**
     * Waits until one replica of the broker group has replayed the backup, and returns that replica. There is no
     * timeout while a replay is running.
     */
    private Replica awaitReplay(AdminClient admin, AdminClient probe, RestoringGroup first) {
        int shownPercent = -1;
        RestoringGroup group = first;
        while (true) {
            Optional<Replica> ready = group.firstIn(
                    RESTORE_STATE_PROMOTED, RESTORE_STATE_PROMOTING, RESTORE_STATE_READY, RESTORE_STATE_FOLLOWING);
            Optional<Replica> replaying = group.firstIn(RESTORE_STATE_REPLAYING);
            if (ready.isPresent()) {
                return ready.get();
            }
            if (replaying.isEmpty() && group.firstIn(RESTORE_STATE_FAILED).isPresent()) {
                Replica failed = group.firstIn(RESTORE_STATE_FAILED).get();
                RestoreInfo restore = failed.restore().orElseThrow();
                CommandFailure.rejectIf(
                        restore.getTargetMillis() != 0 || restore.getReplayedIndex() == 0,
                        "the replay of broker group " + group.name() + " has stopped: " + failed.problem());
                return failed; // A standby that cannot read the backup may still accept promotion.
            }
            int percent = replaying
                    .flatMap(Replica::restore)
                    .map(RestoreInfo::getPercent)
                    .orElse(shownPercent);
            if (percent != shownPercent) {
                shownPercent = percent;
                common.note("broker group " + group.name() + " is replaying the backup: " + percent + " %");
            }
            Sleeper.sleep(POLL);
            group = admin.withRetries(() -> requireStarted(first.refreshed(probe)));
        }
    }

    private static RestoringGroup requireStarted(RestoringGroup group) {
        if (group.replicas().stream()
                .allMatch(replica -> replica.restore().isEmpty() || replica.is(RESTORE_STATE_WAITING))) {
            Replica any =
                    group.firstIn(RESTORE_STATE_WAITING).orElse(group.replicas().get(0));
            throw CommandFailure.noResponse(
                    "the restore of broker group " + group.name() + " has not begun: " + any.problem());
        }
        return group;
    }

    /**
     * Asks one replica to stop replaying the backup and start serving clients (promotion). A promoted replica no longer
     * handles this request, so each attempt first checks whether the replica is already promoted.
     */
    private void promote(AdminClient admin, String address) {
        var request = PromoteStandbyRequest.newBuilder().setTakeOver(takeOver).build();
        Promotion promotion = admin.withRetries(
                () -> {
                    RestoreInfo restore = admin.describeAt(address).getRestore();
                    return restore.hasPromotion()
                            ? restore.getPromotion()
                            : admin.askAt(
                                            address,
                                            stub -> StandbyGrpc.newBlockingStub(stub.getChannel())
                                                    .withDeadline(stub.getCallOptions()
                                                            .getDeadline())
                                                    .promote(request))
                                    .getPromotion();
                },
                failure -> failure.isRetryable() || failure.isUnsupported());
        CommandFailure.rejectIf(
                promotion.getTakeOver() != takeOver,
                "the broker group at " + address + " was already promoted with --" + mode(promotion.getTakeOver()));
    }

    private void requireRequestedMode(Promoted each) {
        CommandFailure.rejectIf(
                each.promotion.getTakeOver() != takeOver,
                "a simultaneous command took effect instead: broker group " + each.group + " was promoted with --"
                        + mode(each.promotion.getTakeOver())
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
        long endNanos = System.nanoTime() + common.timeout().toNanos();
        while (true) {
            Optional<Promotion> decided = group.refreshed(probe).replicas().stream()
                    .filter(replica -> replica.is(RESTORE_STATE_PROMOTED))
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
            Sleeper.sleep(POLL);
        }
    }
}
