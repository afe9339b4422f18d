package io.argosy.cli.backup;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.format.ColumnLayout;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.OutputFields;
import io.argosy.admin.format.TextFormatting;
import io.argosy.archive.Gap;
import io.argosy.archive.JournalHead;
import io.argosy.archive.RestorablePeriod;
import io.argosy.archive.VerificationReport;
import io.argosy.archive.VerificationReport.Problem;
import io.argosy.archive.VerificationReport.VerifiedTimeline;
import io.argosy.cli.output.TerminalTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The result of {@code argosy backup verify} for one broker group, as text and JSON.
 *
 * @param filesDownloaded whether the backup's files were downloaded from the object store for the check
 * @param replayVerification the result of a test replay of the backup, if {@code --replay} was given
 */
record VerifiedBackup(
        String brokerGroup,
        boolean filesDownloaded,
        VerificationReport report,
        Optional<ReplayVerification> replayVerification) {

    private record Row(String brokerGroup, JournalHead head, Optional<RestorablePeriod> period) {}

    private static final OutputFields<Row> COLUMNS = new OutputFields<Row>()
            .column("GROUP", Row::brokerGroup)
            .column(
                    "RESTORABLE FROM",
                    row -> row.period()
                            .map(period -> period.from().time().toString())
                            .orElse("-"))
            .column(
                    "TO",
                    row -> row.period()
                            .map(period -> period.to().time().toString())
                            .orElse("-"))
            .column("STATE", row -> row.head().seal().isPresent() ? "sealed" : "open")
            .column("TIMELINE", row -> row.head().timeline().toString(), ColumnLayout.PLAIN.withHideOrder(1));

    /**
     * Formats the verification results as text. A table lists the time ranges to which each broker group can be
     * restored. The lines below it describe missing or corrupt backup data, and summarize each broker group's backup.
     */
    static String formatReport(List<VerifiedBackup> backups) {
        List<Row> rows = backups.stream().flatMap(VerifiedBackup::rows).toList();
        StringBuilder text = new StringBuilder(rows.isEmpty() ? "" : TerminalTable.render(COLUMNS, rows));
        for (VerifiedBackup backup : backups) {
            backup.findings().forEach(line -> text.append("%s: %s%n".formatted(backup.brokerGroup(), line)));
        }
        if (backups.stream().anyMatch(backup -> !backup.report.isIntact())) {
            text.append("A restore with restore.salvage continues past damaged objects, and lists what is lost.")
                    .append(System.lineSeparator());
        }
        return text.toString();
    }

    boolean isIntact() {
        return report.isIntact()
                && replayVerification.filter(ReplayVerification::failed).isEmpty();
    }

    ObjectNode json() {
        ObjectNode json = JsonDocuments.newObject()
                .put("brokerGroup", brokerGroup)
                .put("intact", isIntact())
                .put("contentsRead", filesDownloaded)
                .put("damagedObjects", report.problemCount());
        replayVerification.ifPresent(result -> json.put("replay", result.resultText()));
        ArrayNode damage = json.putArray("damage");
        for (Problem problem : report.problems()) {
            damage.addObject()
                    .put("key", problem.key())
                    .put("problem", problem.problem())
                    .put("affects", problem.affectedData());
        }
        ArrayNode timelines = json.putArray("timelines");
        report.timelines().forEach(timeline -> addTimelineToJson(timeline, timelines.addObject()));
        return json;
    }

    private static void addTimelineToJson(VerifiedTimeline timeline, ObjectNode json) {
        JournalHead head = timeline.head();
        json.put("id", head.timeline().toString())
                .put("sealed", head.seal().isPresent())
                .put("sizeBytes", head.sizeBytes())
                .put("historyBytes", timeline.historyBytes())
                .put("checkpoints", head.checkpoints().size())
                .put("checkedObjects", timeline.objectCount());
        head.parent()
                .ifPresent(parent ->
                        json.put("parent", parent.timeline().toString()).put("forkIndex", parent.index()));
        ArrayNode periods = json.putArray("restorable");
        for (RestorablePeriod period : timeline.periods()) {
            periods.addObject()
                    .put("from", period.from().time().toString())
                    .put("to", period.to().time().toString());
        }
        ArrayNode gaps = json.putArray("gaps");
        for (Gap gap : head.gapsEndingRestorablePeriods()) {
            gaps.addObject()
                    .put("from", gap.lastBeforeGap().time().toString())
                    .put("to", gap.resumeAfter().time().toString());
        }
    }

    private Stream<Row> rows() {
        return report.timelines().stream()
                .flatMap(timeline -> timeline.periods().isEmpty()
                        ? Stream.of(new Row(brokerGroup, timeline.head(), Optional.empty()))
                        : timeline.periods().stream()
                                .map(period -> new Row(brokerGroup, timeline.head(), Optional.of(period))));
    }

    private List<String> findings() {
        List<String> lines = new ArrayList<>();
        report.timelines().stream()
                .flatMap(timeline -> timeline.head().gapsEndingRestorablePeriods().stream())
                .distinct()
                .forEach(gap -> lines.add(
                        "the backup has a gap from " + gap.lastBeforeGap().time() + " to "
                                + gap.resumeAfter().time()));
        report.problems().forEach(problem -> lines.add("the object " + problem));
        if (report.isIntact()) {
            long objects = report.timelines().stream()
                    .mapToLong(VerifiedTimeline::objectCount)
                    .sum();
            lines.add("no damage found in " + TextFormatting.formatCount(objects, "object")
                    + (filesDownloaded ? "" : "; add --read to check their contents"));
        } else {
            lines.add("DAMAGED: " + TextFormatting.formatCount(report.problemCount(), "object")
                    + (report.problemCount() > report.problems().size() ? ", not all of which are listed" : ""));
        }
        replayVerification.ifPresent(result -> lines.add(result.resultText()));
        return lines;
    }
}
