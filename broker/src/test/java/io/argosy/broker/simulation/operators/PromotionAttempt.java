package io.argosy.broker.simulation.operators;

import io.argosy.broker.restore.PromotionRejectedException;
import io.argosy.broker.restore.PromotionReports;
import io.argosy.proto.v1.CheckResult;
import io.argosy.proto.v1.PassedOnBy;
import io.argosy.proto.v1.PromoteStandbyRequest;
import io.argosy.proto.v1.Promotion;
import io.argosy.proto.v1.PromotionCheck;
import io.argosy.proto.v1.PromotionReport;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** One run of {@code argosy backup promote}: it prints the checks, and promotes the standby if they pass. */
final class PromotionAttempt {
    private final Simulation simulation;
    private final Standby standby;
    private final Optional<Primary.IssuedHandOverMark> handOverMark;
    private final PromoteStandbyRequest request;
    private PromotionReport printedReport = PromotionReport.getDefaultInstance();
    private String error = "";

    PromotionAttempt(
            Standby standby,
            boolean takeOver,
            Optional<Primary.IssuedHandOverMark> handOverMark,
            List<String> acceptedLosses) {
        this.simulation = standby.site.simulation;
        this.standby = standby;
        this.handOverMark = handOverMark;
        this.request = PromoteStandbyRequest.newBuilder()
                .setTakeOver(takeOver)
                .setExpectedMark(
                        simulation.bug == PlantedBug.MARK_IS_IGNORED
                                ? ""
                                : handOverMark
                                        .map(Primary.IssuedHandOverMark::text)
                                        .orElse(""))
                .addAllAcceptedLosses(acceptedLosses)
                .build();
    }

    String error() {
        return error;
    }

    /** Returns the values of {@code --accept-loss} that the command has suggested. */
    List<String> lossesSuggestedToAccept() {
        return printedReport.getChecksList().stream()
                .map(PromotionCheck::getLoss)
                .filter(loss -> !loss.isEmpty())
                .toList();
    }

    /** Returns the promoted broker group, or empty if the command has failed. */
    Optional<Primary> run() {
        Site site = standby.site;
        ObservedStore store = standby.settings.sourceStore();
        int position = simulation.random.nextInt(site.clockSkewMillis.length);
        site.log("promotes at replica " + (position + 1) + (request.getTakeOver() ? " --take-over" : " --copy")
                + handOverMark
                        .map(expected -> " --expect-mark " + expected.text())
                        .orElse("") + " accepting "
                + request.getAcceptedLossesList());
        LossChecker checker = new LossChecker(simulation, standby.settings, request, handOverMark);
        int sealsBefore = store.timelineSealCount();
        Promotion promotion;
        try {
            printedReport = standby.replica(position).checkPromotion(request);
            Optional<String> failures = PromotionReports.describeFailures(printedReport);
            if (failures.isPresent()) {
                return handleFailure(
                        failures.get() + (printedReport.getFenced() ? "; " + PromotionReports.FENCED_NOTICE : ""),
                        sealsBefore);
            }
            site.log("prints " + PromotionReports.operatorNotices(printedReport));
            promotion = standby.replica(position).promote(request, PassedOnBy.getDefaultInstance());
        } catch (PromotionRejectedException | IOException e) {
            return handleFailure(String.valueOf(e.getMessage()), sealsBefore);
        } finally {
            site.network.cancelInterruption();
        }
        site.log("is promoted at entry " + promotion.getEndIndex() + " of timeline " + promotion.getTimeline());
        Primary promoted = site.replaceClusterWith(
                Primary.fromPromotion(site, standby.settings.backupStore(), standby.finishPromotion(promotion)));
        checker.check(printedReport, promotion, promoted);
        handOverMark.ifPresent(expected -> expected.issuerHistory().handedOver = true);
        simulation.recordOutcome(
                handOverMark.isPresent()
                        ? Outcome.PLANNED_HAND_OVER
                        : request.getTakeOver() ? Outcome.UNPLANNED_TAKE_OVER : Outcome.COPY);
        simulation.recordOutcomeIf(site.clockSkewMillis[position] != 0, Outcome.PROMOTION_AT_A_WRONG_CLOCK);
        simulation.recordOutcomeIf(
                promotion.getEndIndex() > printedReport.getEndIndex(), Outcome.UPLOAD_DURING_PROMOTION);
        return Optional.of(promoted);
    }

    private Optional<Primary> handleFailure(String message, int sealsBefore) {
        error = message;
        standby.site.log("is not promoted: " + message);
        ObservedStore store = standby.settings.sourceStore();
        boolean sealedNow = store.timelineSealCount() > sealsBefore;
        // If the response to an earlier seal was lost, only the store can tell that it was written.
        boolean mustSaySo = sealedNow || (standby.hasSealedBackup && store.isIntact() && !standby.site.network.down);
        standby.hasSealedBackup |= sealedNow;
        Rule.NO_SILENT_FENCE.require(
                !mustSaySo || message.contains("primary is fenced") || message.contains("primary may be fenced"),
                () -> message);
        for (PromotionCheck check : PromotionReports.checksWithResult(printedReport, CheckResult.CHECK_RESULT_FAILED)) {
            Outcome.forFailedCheck(check.getName()).ifPresent(simulation::recordOutcome);
        }
        return Optional.empty();
    }
}
