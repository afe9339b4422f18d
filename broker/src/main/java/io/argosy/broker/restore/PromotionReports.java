package io.argosy.broker.restore;

import io.argosy.proto.v1.CheckResult;
import io.argosy.proto.v1.PromotionCheck;
import io.argosy.proto.v1.PromotionReport;
import java.util.List;
import java.util.Optional;

/** Describes the results of the promotion checks for operators. */
public final class PromotionReports {

    /** Part of every failure after the seal. */
    public static final String FENCED_NOTICE =
            "the backup is already sealed, so the primary is fenced, and no site serves"
                    + " clients until the promotion is repeated successfully";

    /** For every operation that can undo records, from which these applications have derived local state. */
    public static final String KAFKA_APPLICATIONS_NOTICE =
            "Kafka Streams applications and Kafka Connect workers must not continue with their local state, or they count records"
                    + " twice or skip them. Stop them first. Delete the state directory (state.dir) of every Streams instance"
                    + " before you start it again. Start Flink jobs from a savepoint or checkpoint that is not newer than the remaining data";

    private PromotionReports() {}

    public static List<PromotionCheck> checksWithResult(PromotionReport report, CheckResult result) {
        return report.getChecksList().stream()
                .filter(check -> check.getResult() == result)
                .toList();
    }

    /** Returns a report of one check, such as a {@link TransactionVerdict}. */
    public static PromotionReport reportOf(PromotionCheck check) {
        return PromotionReport.newBuilder().addChecks(check).build();
    }

    /** Returns the failed checks with their remedies; empty if the promotion may proceed. */
    public static Optional<String> describeFailures(PromotionReport report) {
        return checksWithResult(report, CheckResult.CHECK_RESULT_FAILED).stream()
                .map(check -> "check " + check.getName() + " failed: " + check.getDetail()
                        + (check.getLoss().isEmpty()
                                ? ""
                                : " (to accept this loss, add --accept-loss " + check.getLoss() + ")"))
                .reduce((first, second) -> first + "; " + second);
    }

    /** Returns what an operator must be told before the promotion: how far the data reaches, and each accepted loss. */
    public static List<String> operatorNotices(PromotionReport report) {
        return report.getChecksList().stream()
                .filter(check -> check.getResult() == CheckResult.CHECK_RESULT_ACCEPTED
                        || check.getName().equals(PromotionChecks.TRANSACTIONS_CHECK_NAME)
                        || check.getName().equals(PromotionChecks.OFFLOADED_FILES_CHECK_NAME)
                        || check.getName().equals(PromotionChecks.REPLAY_CHECK_NAME))
                .map(check -> (check.getLoss().isEmpty() ? "" : "accepted loss " + check.getLoss() + ": ")
                        + check.getDetail())
                .toList();
    }
}
