package io.argosy.chaos.run;

import io.argosy.chaos.history.AnomalyCollector;
import io.argosy.chaos.history.ChaosHistoryChecker;
import io.argosy.chaos.history.GuaranteeViolation;
import io.argosy.chaos.run.HistoryFileTailer.ClientLibrary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * Writes the report of a chaos run as a self-contained HTML page: the result, throughput and latency charts, pauses in
 * acknowledged sends, injected faults and violated guarantees.
 */
final class ChaosHtmlReport {

    private static final int WIDTH = 1200;
    private static final int HEIGHT = 140;
    private static final Map<ClientLibrary, String> COLOURS =
            Map.of(ClientLibrary.ARGOSY, "#0b6e99", ClientLibrary.OFFICIAL, "#c4622d");

    private static final String HTML_HEAD = """
            <!doctype html>
            <html lang="en">
            <meta charset="utf-8">
            <title>@title@</title>
            <style>
              body { font: 14px/1.45 system-ui, sans-serif; margin: 2em auto; max-width: 1240px; padding: 0 1em; color: #1d2733 }
              h1 { font-size: 1.5em } h2 { font-size: 1.15em; margin-top: 2em }
              table { border-collapse: collapse } td, th { padding: .2em .8em .2em 0; text-align: left; vertical-align: top }
              td.n, th.n { text-align: right; font-variant-numeric: tabular-nums }
              tr { border-bottom: 1px solid #e4e8ec }
              svg { width: 100%; height: auto; background: #f7f9fa }
              .good { color: #1a7f4b } .bad { color: #b3261e }
              pre { background: #f7f9fa; padding: .6em; overflow-x: auto }
            </style>
            """;

    private final ChaosRunResult outcome;
    private final AckLatencyTimeline timeline;
    private final Map<Long, List<String>> tracesById;
    private final StringBuilder page = new StringBuilder();

    private ChaosHtmlReport(ChaosRunResult outcome, AckLatencyTimeline timeline, Map<Long, List<String>> tracesById) {
        this.outcome = outcome;
        this.timeline = timeline;
        this.tracesById = tracesById;
    }

    static void write(Path file, ChaosRunResult outcome, AckLatencyTimeline timeline, Map<Long, List<String>> evidence)
            throws IOException {
        Files.writeString(file, new ChaosHtmlReport(outcome, timeline, evidence).page());
    }

    private static String escapeHtml(Object value) {
        return value.toString()
                .replace("&", "&amp;")
                .replace("<", "&lt;")
                .replace(">", "&gt;")
                .replace("\"", "&quot;");
    }

    /** Formats each number as an HTML table cell. */
    private static String formatCells(long... values) {
        return LongStream.of(values)
                .mapToObj(value -> String.format(Locale.ROOT, "<td class=n>%,d</td>", value))
                .collect(Collectors.joining());
    }

    @SuppressWarnings("AnnotateFormatMethod") // Error Prone's FormatMethod annotation is unavailable here.
    private void append(String format, Object... arguments) {
        page.append(String.format(Locale.ROOT, format, arguments));
    }

    private String page() {
        String title = "Chaos run " + outcome.scenario() + ", seed " + outcome.seed();
        page.append(HTML_HEAD.replace("@title@", escapeHtml(title)));
        page.append("<h1>")
                .append(escapeHtml(title))
                .append(": <span class=")
                .append(outcome.passed() ? "good" : "bad");
        page.append(outcome.passed() ? ">passed" : ">failed").append("</span></h1>\n<p>");
        page.append(escapeHtml(outcome.scenario().title())).append("</p>\n");
        outcome.abortReason().ifPresent(reason -> append("<p class=bad>Broken off: %s</p>\n", escapeHtml(reason)));
        appendTotals();
        appendChart("Acknowledged per second", (library, second) -> timeline.ackCount(library, second), false);
        appendChart(
                "Time to the acknowledgement, p99, ms",
                (library, second) -> timeline.percentile(library, second, 99),
                true);
        appendAckGaps();
        appendFaults();
        appendAnomalies();
        return page.append("</html>\n").toString();
    }

    private void appendTotals() {
        ChaosHistoryChecker.Totals totals = outcome.totals();
        page.append(
                "<table><tr><th class=n>sent<th class=n>acknowledged<th class=n>failed or cancelled<th class=n>unknown"
                        + "<th class=n>delivered<th class=n>again<th class=n>faults<th class=n>new leaders<th class=n>seconds</tr>\n<tr>");
        page.append(formatCells(
                totals.sent(), totals.stored(), totals.failed(), totals.unknownOutcomes(), totals.deliveryCount()));
        page.append(formatCells(
                totals.redeliveryCount(),
                outcome.injectedFaults().size(),
                outcome.failovers(),
                outcome.durationSeconds()));
        page.append("</tr></table>\n<p>Replicas: ")
                .append(escapeHtml(outcome.logComparison()))
                .append("</p>\n");
    }

    private List<ClientLibrary> libraries() {
        return outcome.withRocketMqClient() ? List.of(ClientLibrary.values()) : List.of(ClientLibrary.ARGOSY);
    }

    private interface TimeSeries {
        double valueAt(ClientLibrary library, int second);
    }

    /** Draws a chart with one line per client library, and shades the periods in which faults were active. */
    private void appendChart(String title, TimeSeries reading, boolean logarithmic) {
        int seconds = Math.max(1, timeline.statsPerSecond());
        ToDoubleFunction<Double> scale = value -> logarithmic ? Math.log10(Math.max(1, value)) : value;
        double max = IntStream.range(0, timeline.statsPerSecond())
                .mapToDouble(second -> Math.max(
                        reading.valueAt(ClientLibrary.ARGOSY, second), reading.valueAt(ClientLibrary.OFFICIAL, second)))
                .max()
                .orElse(1);
        double top = Math.max(1, scale.applyAsDouble(max));
        page.append("<h2>").append(escapeHtml(title)).append("</h2>\n<svg viewBox=\"0 0 ");
        page.append(WIDTH).append(' ').append(HEIGHT + 20).append("\" role=img>\n");
        for (InjectedFaultResult done : outcome.injectedFaults()) {
            double x = done.beginMillis() / 1000.0 / seconds * WIDTH;
            double width = Math.max(2, (done.endMillis() - done.beginMillis()) / 1000.0 / seconds * WIDTH);
            append(
                    "<rect x=\"%.1f\" y=\"0\" width=\"%.1f\" height=\"%d\" fill=\"#e8c4c0\"><title>%s, %d s</title></rect>%n",
                    x, width, HEIGHT, escapeHtml(done.fault().name()), done.beginMillis() / 1000);
        }
        for (ClientLibrary library : libraries()) {
            page.append("<polyline fill=none stroke-width=1.5 stroke=\"").append(COLOURS.get(library));
            page.append("\" points=\"");
            for (int second = 0; second < timeline.statsPerSecond(); second++) {
                append(
                        "%.1f,%.1f ",
                        (second + 0.5) / seconds * WIDTH,
                        HEIGHT - scale.applyAsDouble(reading.valueAt(library, second)) / top * (HEIGHT - 10));
            }
            page.append("\"/>\n");
        }
        append(
                "<text x=4 y=12 font-size=11>%,.0f</text><text x=4 y=%d font-size=11>0 s</text>"
                        + "<text x=%d y=%d font-size=11 text-anchor=end>%,d s</text></svg>%n",
                max, HEIGHT + 14, WIDTH - 4, HEIGHT + 14, seconds);
        page.append("<p>");
        for (ClientLibrary library : libraries()) {
            String name = library == ClientLibrary.ARGOSY ? "Argosy's client" : "the RocketMQ gRPC client";
            page.append("<span style=\"color:" + COLOURS.get(library) + "\">&#9632;</span> " + name + " ");
        }
        page.append("<span style=\"color:#e8c4c0\">&#9632;</span> a fault is active</p>\n");
    }

    private void appendAckGaps() {
        page.append("<h2>Longest time without an acknowledgement, ms</h2>\n<table><tr><th>fault<th>client"
                + "<th class=n>times<th class=n>p50<th class=n>p99<th class=n>max</tr>\n");
        outcome.writeGaps()
                .forEach((name, byLibrary) -> byLibrary.forEach((library, gaps) -> {
                    append("<tr><td>%s<td>%s", escapeHtml(name), library.name().toLowerCase(Locale.ROOT));
                    append("%s</tr>\n", formatCells(gaps.count(), gaps.p50(), gaps.p99(), gaps.max()));
                }));
        page.append("</table>\n");
    }

    private void appendFaults() {
        page.append("<h2>Faults</h2>\n<table><tr><th class=n>at, s<th class=n>for, ms<th>fault<th>effect</tr>\n");
        for (InjectedFaultResult done : outcome.injectedFaults()) {
            String times = formatCells(done.beginMillis() / 1000, done.endMillis() - done.beginMillis());
            String effect = done.noEffectReason()
                    .map(reason -> "<span class=bad>none: " + escapeHtml(reason) + "</span>")
                    .orElse(done.leaderChanged() ? "a new leader" : "");
            append("<tr>%s<td>%s<td>%s</tr>\n", times, escapeHtml(done.fault().name()), effect);
        }
        page.append("</table>\n");
    }

    private void appendAnomalies() {
        page.append("<h2>Broken promises</h2>\n");
        if (outcome.anomalies().isEmpty()) {
            page.append("<p class=good>None.</p>\n");
            return;
        }
        page.append("<table><tr><th>kind<th class=n>times<th>meaning</tr>\n");
        for (GuaranteeViolation kind : GuaranteeViolation.values()) {
            long count = outcome.anomalies().count(kind);
            if (count > 0) {
                append(
                        "<tr><td>%s%s<td>%s</tr>\n",
                        escapeHtml(ChaosTextReport.label(kind)), formatCells(count), escapeHtml(kind.description()));
            }
        }
        page.append("</table>\n");
        for (AnomalyCollector.Example example : outcome.anomalies().examples()) {
            String what = example.description() + ChaosTextReport.describePrecedingFault(outcome, example);
            append("<p><b>%s</b>: %s</p>\n", escapeHtml(ChaosTextReport.label(example.kind())), escapeHtml(what));
            append("<pre>%s</pre>\n", escapeHtml(String.join("\n", tracesById.getOrDefault(example.id(), List.of()))));
        }
    }
}
