package io.argosy.cli.monitoring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.health.AlertThreshold;
import io.argosy.cli.basics.ParentCommand;
import io.argosy.server.ops.MetricCatalog;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code argosy generate}: prints a Grafana dashboard or Prometheus alert rules. Needs no cluster. */
@Command(
        name = "generate",
        description = "Generates a Grafana dashboard or Prometheus alert rules for this version of Argosy.",
        subcommands = {GenerateMonitoringCommand.Grafana.class, GenerateMonitoringCommand.Alerts.class},
        footer = "argosy generate grafana")
public final class GenerateMonitoringCommand extends ParentCommand {

    /** The {@code --job} option, which selects the Prometheus job that scrapes the cluster. */
    static final class PrometheusJobOption {

        @Spec(Spec.Target.MIXEE)
        @SuppressWarnings("NullAway.Init") // Set by picocli before run.
        private CommandSpec spec;

        @Option(
                names = "--job",
                paramLabel = "PATTERN",
                description =
                        "Regular expression that matches the name of the Prometheus job for this cluster (default:"
                                + " argosy.*)")
        private String pattern = "argosy.*";

        String pattern() {
            if (pattern.isEmpty() || pattern.matches("(?s).*[\"\\\\\\p{Cntrl}].*")) {
                throw new ParameterException(
                        spec.commandLine(), "--job must not contain quotes, backslashes or line breaks");
            }
            return pattern;
        }

        void print(String text) {
            var out = spec.commandLine().getOut();
            out.print(text);
            out.flush();
        }
    }

    @Command(
            name = "grafana",
            description = {
                "Prints a Grafana dashboard with a chart for each metric.",
                "When you import it, Grafana asks for the Prometheus data source."
            },
            mixinStandardHelpOptions = true,
            footer = "argosy generate grafana --job argosy")
    static final class Grafana implements Runnable {

        @Mixin
        private final PrometheusJobOption job = new PrometheusJobOption();

        @Override
        public void run() {
            job.print(
                    new GrafanaDashboardGenerator(MetricCatalog.all(), job.pattern()).json() + System.lineSeparator());
        }
    }

    @Command(
            name = "alerts",
            description = "Prints Prometheus alert rules. Save them to a file, and add that file to rule_files in"
                    + " prometheus.yml.",
            mixinStandardHelpOptions = true,
            footer = "argosy generate alerts --lag-threshold 5m")
    static final class Alerts implements Runnable {

        private static final String FILE = "alerts.yaml";

        @Mixin
        private final PrometheusJobOption job = new PrometheusJobOption();

        @Option(
                names = "--lag-threshold",
                paramLabel = "DURATION",
                description = "Lag threshold: maximum age of a consumer group's oldest unread message (default: 15m)."
                        + " The lag alert fires when the age has been above the threshold for 5 minutes. A second"
                        + " alert warns you if the threshold is predicted to be reached within 30 minutes")
        private Duration lagThreshold = Duration.ofSeconds((long) AlertThreshold.GROUP_LAG_SECONDS.value());

        @Override
        public void run() {
            CommandFailure.throwUsageErrorIf(lagThreshold.toSeconds() < 1, "--lag-threshold must be 1s or more");
            job.print(AlertThresholdWriter.applyTo(
                            alertRulesText(),
                            limit -> limit == AlertThreshold.GROUP_LAG_SECONDS
                                    ? (double) lagThreshold.toSeconds()
                                    : limit.value())
                    .replace("job=~\"argosy.*\"", "job=~\"" + job.pattern() + "\""));
        }

        private static String alertRulesText() {
            try (InputStream file = GenerateMonitoringCommand.class.getResourceAsStream(FILE)) {
                if (file == null) {
                    throw new IllegalStateException("the alert rules are missing from this build: " + FILE);
                }
                return new String(file.readAllBytes(), UTF_8);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
