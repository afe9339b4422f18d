package io.argosy.chaos.run;

import io.argosy.chaos.history.AnomalyCollector;
import io.argosy.chaos.history.ChaosHistoryChecker;
import io.argosy.chaos.history.GuaranteeViolation;
import io.argosy.chaos.run.HistoryFileTailer.ClientLibrary;
import java.io.PrintStream;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** Prints the summary at the end of a chaos run. */
final class ChaosTextReport {

    private final PrintStream out;

    ChaosTextReport(PrintStream out) {
        this.out = out;
    }

    void print(ChaosRunResult outcome, Map<Long, List<String>> evidence) {
        ChaosHistoryChecker.Totals totals = outcome.totals();
        printf(
                "%n  sent %,d: acknowledged %,d, failed or cancelled %,d, unknown %,d of which stored %,d%n",
                totals.sent(),
                totals.stored(),
                totals.failed(),
                totals.unknownOutcomes(),
                totals.storedWithUnknownOutcome());
        printf(
                "  delivered %,d, %,d of them again; %,d message groups; %,d new leaders%n",
                totals.deliveryCount(), totals.redeliveryCount(), totals.messageGroups(), outcome.failovers());
        printf("  replicas: %s%n%n", outcome.logComparison());
        printWriteGaps(outcome);
        for (GuaranteeViolation kind : GuaranteeViolation.values()) {
            long count = outcome.anomalies().count(kind);
            if (count > 0) {
                printf("  %-15s %,8d  %s%n", label(kind), count, kind.description());
            }
        }
        for (AnomalyCollector.Example example : outcome.anomalies().examples()) {
            printf(
                    "  %s: %s%s%n",
                    label(example.kind()), example.description(), describePrecedingFault(outcome, example));
            evidence.getOrDefault(example.id(), List.of()).forEach(line -> out.println("      " + line));
        }
        outcome.abortReason().ifPresent(reason -> out.println("  aborted: " + reason));
        if (!outcome.withRocketMqClient()) {
            out.println("  the RocketMQ gRPC client was not used: only a source tree has it");
        }
        printf(
                "%n%s: %d faults in %d s, seed %d, %s%n",
                outcome.passed() ? "PASSED" : "FAILED",
                outcome.injectedFaults().size(),
                outcome.durationSeconds(),
                outcome.seed(),
                outcome.anomalies().isEmpty() ? "no guarantee violated" : "guarantees violated");
    }

    private void printWriteGaps(ChaosRunResult outcome) {
        printf(
                "  %-72s %-9s %5s %7s %7s %7s%n",
                "longest time without an acknowledgement, ms", "client", "times", "p50", "p99", "max");
        outcome.writeGaps()
                .forEach((name, byLibrary) -> byLibrary.forEach((library, gaps) -> printf(
                        "  %-72s %-9s %5d %7d %7d %7d%n",
                        name,
                        library.name().toLowerCase(Locale.ROOT),
                        gaps.count(),
                        gaps.p50(),
                        gaps.p99(),
                        gaps.max())));
        out.println();
    }

    static String label(GuaranteeViolation kind) {
        return kind.name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }

    static String label(Map<ClientLibrary, Long> gaps) {
        return gaps.entrySet().stream()
                .map(gap -> String.format(
                        Locale.ROOT, "%s %,6d ms", gap.getKey().name().toLowerCase(Locale.ROOT), gap.getValue()))
                .collect(Collectors.joining(", "));
    }

    /** Describes the most recent fault that started before an anomaly. */
    static String describePrecedingFault(ChaosRunResult outcome, AnomalyCollector.Example example) {
        if (example.atMillis() <= 0) {
            return "";
        }
        return outcome.injectedFaults().stream()
                .filter(done -> done.beginMillis() <= example.atMillis())
                .reduce((earlier, later) -> later)
                .map(done -> String.format(
                        Locale.ROOT,
                        " (%,d ms after the start of: %s)",
                        example.atMillis() - done.beginMillis(),
                        done.fault().name()))
                .orElse("");
    }

    @SuppressWarnings("AnnotateFormatMethod") // Error Prone's FormatMethod annotation is unavailable here.
    private void printf(String format, Object... arguments) {
        out.printf(Locale.ROOT, format, arguments);
    }
}
