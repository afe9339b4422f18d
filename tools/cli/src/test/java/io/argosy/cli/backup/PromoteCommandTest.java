package io.argosy.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.admin.CliExitCodes;
import io.argosy.cli.Run;
import io.argosy.cli.StandaloneNameServer;
import io.argosy.proto.v1.AcceptedLoss;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.CheckResult;
import io.argosy.proto.v1.DescribeReplicaRequest;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.PromoteStandbyRequest;
import io.argosy.proto.v1.PromoteStandbyResponse;
import io.argosy.proto.v1.Promotion;
import io.argosy.proto.v1.PromotionReport;
import io.argosy.proto.v1.RestoreInfo;
import io.argosy.proto.v1.RestoreState;
import io.argosy.proto.v1.StandbyGrpc;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.auth.PeerAuthenticator;
import io.argosy.wire.grpc.PeerEndpoints;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code backup promote} against simulated replicas. */
final class PromoteCommandTest {

    private static final AdminStatus OK =
            AdminStatus.newBuilder().setCode(AdminCode.ADMIN_CODE_OK).build();
    private static final Promotion PROPOSED_PROMOTION =
            Promotion.newBuilder().setId(1).setTakeOver(true).setEndIndex(10).build();

    private static final Instant TIME = Instant.parse("2027-01-15T14:05:00Z");
    private static final Instant BACKUP_END_OF_G3 = TIME.minusSeconds(7);
    private static final String ONE_TIME_VERDICT = "all broker groups are restored to " + TIME;
    private static final String BROKER_TEXT = "the view of one broker group";

    @TempDir
    private Path directory;

    /** The progress that the replica reports in its first responses. */
    private final Queue<Integer> replayPercents = new ConcurrentLinkedQueue<>();

    private final AtomicBoolean promoted = new AtomicBoolean();
    private final AtomicBoolean starting = new AtomicBoolean();

    /** The result of the checks in each broker group. Without any, there is one broker of a version without checks. */
    private final List<CheckResult> checkResults = new ArrayList<>();

    /** If set, each of three broker groups has shared transactions, and those listed here are restored to these times. */
    private final List<Instant> restoredTimes = new ArrayList<>();

    private String outputFormat = "json";

    @Test
    void restoreOfAllBrokerGroupsToOneTimeIsRejectedWithOneVerdict() throws IOException {
        restoreWithSharedTransactions(CheckResult.CHECK_RESULT_FAILED, TIME, TIME, TIME);

        Run run = runPromoteWithTakeOver(PROPOSED_PROMOTION);

        run.assertFailed(CliExitCodes.REJECTED, ONE_TIME_VERDICT, "nothing was changed");
        assertThat(run.err())
                .containsOnlyOnce("partly committed")
                .containsOnlyOnce("--accept-loss split-transactions")
                .doesNotContain(BROKER_TEXT, "To reduce the risk");
        assertThat(promoted).isFalse();
    }

    @Test
    void acceptedVerdictIsPrintedOnceAndOtherLossesStayWithTheirBrokerGroups() throws IOException {
        restoreWithSharedTransactions(CheckResult.CHECK_RESULT_ACCEPTED, TIME, TIME, TIME);
        Promotion decided = PROPOSED_PROMOTION.toBuilder()
                .setWarning("old users; " + BROKER_TEXT)
                .addAcceptedLosses(
                        AcceptedLoss.newBuilder().setName("newer-users").setDetail("old users"))
                .addAcceptedLosses(
                        AcceptedLoss.newBuilder().setName("split-transactions").setDetail(BROKER_TEXT))
                .build();

        Run run = runPromoteWithTakeOver(decided, "--accept-loss=split-transactions");

        run.assertSucceeded();
        assertThat(run.err())
                .containsOnlyOnce(ONE_TIME_VERDICT)
                .contains("g3 was promoted with a loss: old users")
                .doesNotContain(BROKER_TEXT);
        assertThat(run.json().at("/items/2/warning").asText()).startsWith("old users; " + ONE_TIME_VERDICT);
    }

    @Test
    void dryRunPrintsTheVerdictOnceAndKeepsTheJsonRowOfEachBrokerGroup() throws IOException {
        restoreWithSharedTransactions(CheckResult.CHECK_RESULT_ACCEPTED, TIME, TIME, TIME);

        assertThat(runPromoteWithTakeOver(PROPOSED_PROMOTION, "--dry-run").items())
                .hasSize(3)
                .allMatch(row -> row.get("detail").asText().startsWith(ONE_TIME_VERDICT));
        outputFormat = "table";
        assertThat(runPromoteWithTakeOver(PROPOSED_PROMOTION, "--dry-run").out())
                .containsOnlyOnce("transactions  ")
                .containsPattern("g1,g2,g3 +transactions +accepted +" + Pattern.quote(ONE_TIME_VERDICT));
    }

    @Test
    void restoreToDifferentTimesNamesEachTimeAndOneCommonTime() throws IOException {
        Instant later = TIME.plusSeconds(60);
        restoreWithSharedTransactions(CheckResult.CHECK_RESULT_FAILED, later, TIME, later);

        Run run = runPromoteWithTakeOver(PROPOSED_PROMOTION);

        run.assertFailed(
                CliExitCodes.REJECTED,
                "different times: g1 to " + later + ", g2 to " + TIME + ", g3 to " + later,
                "between " + TIME + " and " + later);
        assertThat(run.err()).containsOnlyOnce("restore all broker groups to " + TIME);
    }

    @Test
    void restoreOfSomeBrokerGroupsToOneTimeNamesTheOthers() throws IOException {
        restoreWithSharedTransactions(CheckResult.CHECK_RESULT_FAILED, TIME, TIME);

        Run run = runPromoteWithTakeOver(PROPOSED_PROMOTION);

        run.assertFailed(
                CliExitCodes.REJECTED,
                "does not include g3",
                "now, if they keep running",
                "restore all broker groups to " + BACKUP_END_OF_G3);
        assertThat(run.err()).doesNotContain(ONE_TIME_VERDICT).containsOnlyOnce("does not include");
    }

    @Test
    void promotionOfSomeBrokerGroupsNamesTheOthersEvenWithoutTransactions() throws IOException {
        restoreWithSharedTransactions(CheckResult.CHECK_RESULT_PASSED, TIME, TIME);

        Run run = runPromoteWithTakeOver(PROPOSED_PROMOTION);

        assertThat(run.assertSucceeded().err()).contains("does not include the broker groups [g3]");
    }

    private void restoreWithSharedTransactions(CheckResult result, Instant... times) {
        for (Instant time : times) {
            checkResults.add(result);
            restoredTimes.add(time);
        }
    }

    private PromotionReport transactionsReport(int group) {
        var report = PromotionReport.newBuilder()
                .setEndMillis(restoredTimes.get(group).toEpochMilli() - 10 - group);
        report.addChecksBuilder()
                .setName("transactions")
                .setLoss("split-transactions")
                .setDetail(BROKER_TEXT)
                .setResult(checkResults.get(group));
        List<String> others = new ArrayList<>(List.of("g1", "g2", "g3"));
        others.remove(group);
        report.getTransactionsBuilder()
                .addAllOtherGroups(others)
                .setRestoredMillis(restoredTimes.get(group).toEpochMilli())
                .setLatestCommonMillis(BACKUP_END_OF_G3.toEpochMilli());
        return report.build();
    }

    @Test
    void dryRunAndExpectMarkOptionsAreRejectedForOlderBrokers() throws IOException {
        for (String option : List.of("--dry-run", "--expect-mark=" + handOverPositionArgument("g1"))) {
            runPromoteWithTakeOver(PROPOSED_PROMOTION, option).assertFailed(CliExitCodes.REJECTED, "too old");
        }
        assertThat(promoted).isFalse();
    }

    @Test
    void failedCheckInOneBrokerGroupPreventsAllPromotions() throws IOException {
        checkResults.addAll(List.of(CheckResult.CHECK_RESULT_PASSED, CheckResult.CHECK_RESULT_FAILED));

        runPromoteWithTakeOver(PROPOSED_PROMOTION)
                .assertFailed(
                        CliExitCodes.REJECTED, "broker group g2", "--accept-loss newer-users", "nothing was changed");
        assertThat(promoted).isFalse();
    }

    @Test
    void dryRunListsTheChecksAndPromotesNothing() throws IOException {
        checkResults.add(CheckResult.CHECK_RESULT_ACCEPTED);

        Run run = runPromoteWithTakeOver(PROPOSED_PROMOTION, "--dry-run");

        run.assertSucceeded();
        assertThat(run.json().at("/items/0/result").asText()).isEqualTo("accepted");
        run.assertErrContains("nothing was changed", "replace --dry-run with --yes");
        assertThat(promoted).isFalse();
    }

    @Test
    void invalidValuesOfAcceptLossAndExpectMarkOptionsAreUsageErrors() throws IOException {
        for (String option :
                List.of("--accept-loss=all", "--expect-mark=", "--expect-mark=" + handOverPositionArgument("g2"))) {
            assertThat(runPromoteWithTakeOver(PROPOSED_PROMOTION, option).exitCode())
                    .as(option)
                    .isEqualTo(CliExitCodes.USAGE);
        }
    }

    private static String handOverPositionArgument(String group) {
        return group + ":" + new UUID(1, 1) + ":10";
    }

    @Test
    void onlyUnplannedTakeOverWarnsThatThePrimaryMayStillServeClients() throws IOException {
        Promotion planned = PROPOSED_PROMOTION.toBuilder()
                .setMark(handOverPositionArgument("g1"))
                .build();
        promoted.set(true);

        runPromoteWithTakeOver(PROPOSED_PROMOTION).assertErrContains("they serve clients");
        assertThat(runPromoteWithTakeOver(planned, "--expect-mark=" + handOverPositionArgument("g1"))
                        .err())
                .contains("point the applications")
                .doesNotContain("they serve clients", "state.dir");
    }

    @Test
    void outputShowsTheWinningPromotionInsteadOfTheProposedPromotion() throws IOException {
        Run run = runPromoteWithTakeOver(
                PROPOSED_PROMOTION.toBuilder().setId(2).setEndIndex(12).build());

        run.assertSucceeded();
        assertThat(run.json().at("/items/0/lastIndex").asLong()).isEqualTo(12);
    }

    @Test
    void takeOverFailsIfTheStandbyWasConcurrentlyPromotedAsACopy() throws IOException {
        runPromoteWithTakeOver(PROPOSED_PROMOTION.toBuilder()
                        .setId(2)
                        .setTakeOver(false)
                        .build())
                .assertFailed(CliExitCodes.REJECTED, "promoted with --copy", "argosy backup enable");
    }

    @Test
    void waitsForAReplicaThatIsStillStarting() throws IOException {
        starting.set(true);

        runPromoteWithTakeOver(PROPOSED_PROMOTION).assertSucceeded();
    }

    @Test
    void printsReplayProgressWhileWaiting() throws IOException {
        replayPercents.addAll(List.of(10, 10, 70));

        Run run = runPromoteWithTakeOver(PROPOSED_PROMOTION);

        run.assertSucceeded();
        assertThat(run.err()).containsOnlyOnce("is replaying the backup: 10 %").contains("70 %");
    }

    private Run runPromoteWithTakeOver(Promotion decided, String... options) throws IOException {
        Path secret = StandaloneNameServer.secretFile(Files.createTempDirectory(directory, "run"));
        List<String> words = new ArrayList<>(List.of(
                "backup", "promote", "--secret-file=" + secret, "--take-over", "--yes", "--output=" + outputFormat));
        words.addAll(List.of(options));
        List<Server> servers = new ArrayList<>();
        try {
            for (int group = 0; group < Math.max(1, checkResults.size()); group++) {
                servers.add(startFakeReplica(group, decided, secret));
                words.add("--admin=127.0.0.1:" + servers.get(group).getPort());
            }
            return Run.of(words.toArray(String[]::new));
        } finally {
            servers.forEach(Server::shutdownNow);
        }
    }

    private Server startFakeReplica(int group, Promotion decided, Path secret) throws IOException {
        NettyServerBuilder builder =
                PeerEndpoints.serverBuilder(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 1 << 20);
        new PeerAuthenticator(ClusterSecret.load(secret), new SecureRandom(), System::nanoTime)
                .enableTlsAndAuthentication(builder);
        builder.addService(new AdminGrpc.AdminImplBase() {
            @Override
            public void describeReplica(
                    DescribeReplicaRequest request, StreamObserver<DescribeReplicaResponse> caller) {
                if (starting.getAndSet(false)) {
                    caller.onError(Status.UNAVAILABLE.asException());
                    return;
                }
                var replica = DescribeReplicaResponse.newBuilder()
                        .setStatus(OK)
                        .setGroupName("g" + (group + 1))
                        .setReplicaId(1);
                var restore = RestoreInfo.newBuilder()
                        .setState(RestoreState.RESTORE_STATE_FOLLOWING)
                        .setChecksPromotion(!checkResults.isEmpty())
                        .putAdminAddresses(1, "replaced by the address in --admin");
                Optional.ofNullable(replayPercents.poll())
                        .ifPresent(percent -> restore.setState(RestoreState.RESTORE_STATE_REPLAYING)
                                .setPercent(percent));
                if (promoted.get()) {
                    replica.setLeaderId(1).setAppliedIndex(20);
                    restore.setState(RestoreState.RESTORE_STATE_PROMOTED).setPromotion(decided);
                }
                caller.onNext(replica.setRestore(restore).build());
                caller.onCompleted();
            }
        });
        builder.addService(new StandbyGrpc.StandbyImplBase() {
            @Override
            public void checkPromotion(PromoteStandbyRequest request, StreamObserver<PromoteStandbyResponse> caller) {
                var response = PromoteStandbyResponse.newBuilder().setStatus(OK);
                response.getReportBuilder()
                        .addChecksBuilder()
                        .setName("users")
                        .setLoss("newer-users")
                        .setResult(checkResults.get(group));
                if (!restoredTimes.isEmpty()) {
                    response.setReport(transactionsReport(group));
                }
                caller.onNext(response.build());
                caller.onCompleted();
            }

            @Override
            public void promote(PromoteStandbyRequest request, StreamObserver<PromoteStandbyResponse> caller) {
                promoted.set(true);
                caller.onNext(PromoteStandbyResponse.newBuilder()
                        .setStatus(OK)
                        .setPromotion(PROPOSED_PROMOTION)
                        .build());
                caller.onCompleted();
            }
        });
        return builder.build().start();
    }
}
