package io.argosy.cli.servers;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.ExitCodes;
import io.argosy.admin.format.Fields;
import io.argosy.admin.format.Json;
import io.argosy.admin.format.Look;
import io.argosy.admin.format.Words;
import io.argosy.broker.BrokerDoctor;
import io.argosy.cli.connection.MainOptions;
import io.argosy.cli.output.OfflineCommand;
import io.argosy.cli.output.Table;
import io.argosy.server.doctor.Finding;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code argosy doctor}: checks whether this machine is suitable for a broker, and suggests fixes. */
@Command(
        name = "doctor",
        description = {
            "Checks whether this machine is suitable for a broker, and suggests fixes.",
            "Checks the kernel, resource limits, memory, clock and network. With --config, also checks"
                    + " the disk, addresses and certificates. The command changes nothing. Exits with code 5 if"
                    + " it finds a problem. Recommendations do not affect the exit code."
        },
        footer = "argosy doctor --config broker.yaml")
public final class DoctorCommand extends OfflineCommand implements Callable<Integer> {

    private static final Fields<Finding> CHECKS = new Fields<Finding>()
            .both("CHECK", "check", Finding::check)
            .both("RESULT", "result", finding -> finding.verdict().name().toLowerCase(Locale.ROOT))
            .both("IS", "found", Finding::found, Look.PLAIN.broken())
            .both("SHOULD BE", "wanted", Finding::wanted, Look.PLAIN.broken())
            .said("why", Finding::why)
            .said("fix", Finding::fix);

    @Option(names = "--config", paramLabel = "FILE", description = "Configuration file of the broker")
    private @Nullable Path config;

    @Option(
            names = "--root",
            paramLabel = "DIR",
            description = "Read kernel settings from DIR/proc and DIR/sys instead of /proc and /sys. This option"
                    + " also skips the fsync measurement")
    private Path root = BrokerDoctor.ROOT;

    @Override
    public Integer call() {
        CommandFailure.usageIf(!Files.isDirectory(root), "--root must be a directory, but " + root + " is not");
        List<Finding> findings = new BrokerDoctor(
                        root, MainOptions.surroundingsOf(common.command()).environment())
                .examine(Optional.ofNullable(config));
        boolean healthy = findings.stream().noneMatch(Finding::isProblem);
        ObjectNode body = Json.object().put("healthy", healthy);
        body.set("checks", CHECKS.array(findings));
        common.show("Doctor", body, () -> Table.of(CHECKS, findings) + steps(findings));
        return healthy ? ExitCodes.OK : ExitCodes.PARTIAL;
    }

    /** Lists the suggested fixes, each on its own line so that it can be copied. */
    private static String steps(List<Finding> findings) {
        List<Finding> open = findings.stream()
                .filter(Finding::hasFix)
                .sorted(Comparator.comparing(Finding::verdict))
                .toList();
        StringBuilder text = new StringBuilder(System.lineSeparator());
        open.forEach(finding -> text.append(String.format(
                "%s %s: %s%n    %s%n",
                finding.isProblem() ? "!!" : "note:", finding.check(), finding.why(), finding.fix())));
        if (open.stream().anyMatch(finding -> finding.fix().contains("sysctl"))) {
            text.append(String.format(
                    "sysctl settings last only until a reboot: also add them to /etc/sysctl.d/argosy.conf.%n"));
        }
        long problems = open.stream().filter(Finding::isProblem).count();
        return text + (problems == 0 ? "no problem" : Words.count(problems, "problem")) + System.lineSeparator();
    }
}
