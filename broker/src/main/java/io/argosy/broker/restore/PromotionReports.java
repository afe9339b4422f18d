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

    private PromotionReports() {}

    public static List<PromotionCheck> checksWithResult(PromotionReport report, CheckResult result) {
        return report.getChecksList().stream()
                .filter(check -> check.getResult() == result)
                .toList();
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
                        || check.getName().equals(PromotionChecks.REPLAY_CHECK_NAME))
                .map(check -> (check.getLoss().isEmpty() ? "" : "accepted loss " + check.getLoss() + ": ")
                        + check.getDetail())
                .toList();
    }
}
