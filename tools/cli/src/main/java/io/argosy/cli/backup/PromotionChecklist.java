package io.argosy.cli.backup;

import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.admin.format.OutputFields;
import io.argosy.admin.query.ListResult;
import io.argosy.broker.restore.PromotionLoss;
import io.argosy.broker.restore.PromotionReports;
import io.argosy.broker.restore.TransactionVerdict;
import io.argosy.cli.output.ResultPrinter;
import io.argosy.proto.v1.AcceptedLoss;
import io.argosy.proto.v1.CheckResult;
import io.argosy.proto.v1.Promotion;
import io.argosy.proto.v1.PromotionCheck;
import io.argosy.proto.v1.PromotionReport;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The results of the promotion checks.
 *
 * @param reports by the name of the broker group
 * @param verdict the check that replaces the {@code transactions} check of every report, and is printed once
 */
record PromotionChecklist(SortedMap<String, PromotionReport> reports, Optional<PromotionCheck> verdict) {

    PromotionChecklist(SortedMap<String, PromotionReport> reports) {
        this(reports, TransactionVerdict.of(reports));
    }

    private record Row(String group, PromotionReport report, PromotionCheck check) {

        String resultText() {
            return switch (check.getResult()) {
                case CHECK_RESULT_PASSED -> "passed";
                case CHECK_RESULT_ACCEPTED -> "accepted";
                case CHECK_RESULT_FAILED, UNRECOGNIZED -> "failed";
            };
        }

        /** Does not use a table, which would shorten the detail. */
        String formatLine() {
            return ControlCharEscaper.escape(
                            "%s  %-14s  %-8s  %s".formatted(group, check.getName(), resultText(), check.getDetail()))
                    + System.lineSeparator();
        }
    }

    private static final OutputFields<Row> FIELDS = new OutputFields<Row>()
            .json("brokerGroup", Row::group)
            .json("check", row -> row.check.getName())
            .json("result", Row::resultText)
            .json("detail", row -> row.check.getDetail())
            .jsonIfSet("loss", row -> row.check.getLoss())
            .json(
                    "restoredTo",
                    row -> Instant.ofEpochMilli(row.report.getEndMillis()).toString())
            .json("lastIndex", row -> row.report.getEndIndex())
            .json("fenced", row -> row.report.getFenced());

    /** JSON keeps one {@code transactions} row for each broker group, with the text of the verdict. */
    void print(ResultPrinter output) {
        List<Row> rows = new ArrayList<>();
        StringBuilder text = new StringBuilder();
        reports.forEach((group, report) -> {
            for (PromotionCheck check : report.getChecksList()) {
                if (verdict.isPresent() && TransactionVerdict.replaces(check)) {
                    var withVerdict = check.toBuilder().setDetail(verdict.get().getDetail());
                    rows.add(new Row(group, report, withVerdict.build()));
                } else {
                    Row row = new Row(group, report, check);
                    rows.add(row);
                    text.append(row.formatLine());
                }
            }
        });
        verdict.ifPresent(check -> text.append(
                new Row(String.join(",", reports.keySet()), PromotionReports.reportOf(check), check).formatLine()));
        output.printList(new ListResult<>("PromotionCheck", rows, FIELDS), text::toString);
    }

    /** Returns why the promotion is rejected; empty if all broker groups may be promoted. */
    Optional<String> rejectionReason() {
        List<String> failures = describe(
                report -> PromotionReports.describeFailures(report).stream().toList());
        if (failures.isEmpty()) {
            return Optional.empty();
        }
        boolean fenced = reports.values().stream().anyMatch(PromotionReport::getFenced);
        return Optional.of(
                String.join("; ", failures) + "; " + (fenced ? PromotionReports.FENCED_NOTICE : "nothing was changed"));
    }

    /** Reports how far each backup reaches, and each accepted loss. */
    void printNotes(Consumer<String> notes) {
        describe(PromotionReports::operatorNotices).forEach(notes);
    }

    /** Returns a warning if the restored data names broker groups that are not part of this promotion. */
    Optional<String> omittedGroupsWarning() {
        SortedSet<String> omitted = TransactionVerdict.absentGroupsOf(reports);
        if (omitted.isEmpty()) {
            return Optional.empty();
        }
        boolean isNamedByVerdict = verdict.isPresent() && verdict.get().getResult() != CheckResult.CHECK_RESULT_PASSED;
        String warning = isNamedByVerdict
                ? "note: if you are restoring the omitted broker groups too"
                : "warning: this promotion does not include the broker groups " + omitted
                        + ". If you are restoring them too";
        return Optional.of(ControlCharEscaper.escape(warning + ", name a replica of every broker group with --admin"));
    }

    /** Returns the texts of each broker group's own checks, and then those of the verdict. */
    private List<String> describe(Function<PromotionReport, List<String>> textsOf) {
        List<String> texts = new ArrayList<>();
        reports.forEach((group, report) -> {
            PromotionReport own = verdict.isPresent() ? TransactionVerdict.otherChecksOf(report) : report;
            textsOf.apply(own).forEach(text -> texts.add("broker group " + group + ": " + text));
        });
        verdict.ifPresent(check -> texts.addAll(textsOf.apply(PromotionReports.reportOf(check))));
        return texts.stream().map(ControlCharEscaper::escape).toList();
    }

    /** Returns all losses of a promotion, with the text of the verdict for split transactions. */
    String allLosses(Promotion promotion) {
        if (!verdictCovers(promotion)) {
            return promotion.getWarning();
        }
        return promotion.getAcceptedLossesList().stream()
                .map(loss -> isSplit(loss) ? verdict.orElseThrow().getDetail() : loss.getDetail())
                .collect(Collectors.joining("; "));
    }

    /** Returns the losses of a promotion that the verdict has not described. */
    String ownLosses(Promotion promotion) {
        if (!verdictCovers(promotion)) {
            return promotion.getWarning();
        }
        return promotion.getAcceptedLossesList().stream()
                .filter(loss -> !isSplit(loss))
                .map(AcceptedLoss::getDetail)
                .collect(Collectors.joining("; "));
    }

    /** A take-over checks again after the seal, so it can find a risk that the verdict has not seen. */
    private boolean verdictCovers(Promotion promotion) {
        return verdict.isPresent()
                && verdict.get().getResult() == CheckResult.CHECK_RESULT_ACCEPTED
                && promotion.getAcceptedLossesCount() > 0;
    }

    private static boolean isSplit(AcceptedLoss loss) {
        return loss.getName().equals(PromotionLoss.SPLIT_TRANSACTIONS.label());
    }
}
