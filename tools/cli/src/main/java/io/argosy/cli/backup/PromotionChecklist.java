package io.argosy.cli.backup;

import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.admin.format.OutputFields;
import io.argosy.admin.query.ListResult;
import io.argosy.broker.restore.PromotionReports;
import io.argosy.cli.output.ResultPrinter;
import io.argosy.proto.v1.PromotionCheck;
import io.argosy.proto.v1.PromotionReport;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** The results of the promotion checks, by the name of the broker group. */
record PromotionChecklist(SortedMap<String, PromotionReport> reports) {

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

    void print(ResultPrinter output) {
        List<Row> rows = new ArrayList<>();
        reports.forEach(
                (group, report) -> report.getChecksList().forEach(check -> rows.add(new Row(group, report, check))));
        output.printList(
                new ListResult<>("PromotionCheck", rows, FIELDS),
                () -> rows.stream().map(Row::formatLine).collect(Collectors.joining()));
    }

    /** Returns why the promotion is rejected; empty if all broker groups may be promoted. */
    Optional<String> rejectionReason() {
        boolean fenced = reports.values().stream().anyMatch(PromotionReport::getFenced);
        return reports.entrySet().stream()
                .flatMap(group ->
                        PromotionReports.describeFailures(group.getValue())
                                .map(text -> groupMessage(group.getKey(), text))
                                .stream())
                .reduce((first, second) -> first + "; " + second)
                .map(failures -> failures + "; " + (fenced ? PromotionReports.FENCED_NOTICE : "nothing was changed"));
    }

    /** Reports how far each backup reaches, and each accepted loss. */
    void printNotes(Consumer<String> notes) {
        reports.forEach((group, report) ->
                PromotionReports.operatorNotices(report).forEach(text -> notes.accept(groupMessage(group, text))));
    }

    private static String groupMessage(String group, String text) {
        return "broker group " + group + ": " + ControlCharEscaper.escape(text);
    }
}
