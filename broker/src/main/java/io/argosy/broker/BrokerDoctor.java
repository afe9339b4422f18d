package io.argosy.broker;

import io.argosy.raft.RaftConfig.StorageConfig;
import io.argosy.server.config.ConfigException;
import io.argosy.server.config.HostPort;
import io.argosy.server.config.ResolvedConfig;
import io.argosy.server.doctor.DiskChecks;
import io.argosy.server.doctor.LinuxSystemInfo;
import io.argosy.server.doctor.SystemCheckResult;
import io.argosy.server.doctor.SystemChecks;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Checks whether a machine and a configuration are suitable for running a broker. It changes nothing.
 *
 * @param fileSystemRoot the directory that contains {@code proc} and {@code sys}
 * @param environment the environment variables that the broker would have
 */
public record BrokerDoctor(Path fileSystemRoot, Map<String, String> environment) {

    /** The file system root of the local machine. */
    public static final Path ROOT = Path.of("/");

    private static final String JAVA_OPTIONS_VARIABLE = "ARGOSY_JAVA_OPTS";

    /** Command line parts that identify a broker started by {@code argosy broker} or {@code cluster.sh}. */
    private static final List<String> BROKER_COMMANDS =
            List.of("io.argosy.cli.ArgosyMain broker", BrokerMain.class.getName());

    private static final String CONFIGURATION_CHECK_NAME = "configuration";
    private static final String VALID_CONFIG_TEXT = "a valid broker configuration";

    /** @param brokerGroup the broker group of the checked replica, if several are checked; otherwise empty */
    public record Finding(String brokerGroup, SystemCheckResult result) {}

    /** Checks the replicas that {@code argosy broker} would run with this file, whether they are running or not. */
    public List<Finding> checkReplicas(Optional<Path> configFile) {
        List<Finding> findings = new ArrayList<>();
        try {
            if (configFile.isPresent() && MachineConfig.isSelected(configFile.get(), environment)) {
                return checkMachine(configFile.get(), MachineConfig.read(configFile.get(), environment));
            }
            addAll(findings, "", runAllChecks(configFile));
        } catch (ConfigException e) {
            addAll(findings, "", systemChecks(process(configFile, List.of())).runAll());
            findings.add(new Finding("", invalidConfiguration(configFile, e)));
        }
        return findings;
    }

    /** Checks the system once, each disk once, and every replica. */
    private List<Finding> checkMachine(Path file, MachineConfig machine) {
        LinuxSystemInfo process = process(Optional.of(file), List.of());
        SystemChecks system = systemChecks(process);
        List<Finding> findings = new ArrayList<>();
        addAll(findings, "", system.runAll());
        List<DiskChecks> checkedDisks = new ArrayList<>();
        machine.resolved().forEach((name, resolved) -> {
            try {
                BrokerConfig config = machine.replica(name);
                DiskChecks disk = new DiskChecks(process, config.dataDir());
                if (checkedDisks.stream().noneMatch(checked -> checked.isOnSameDisk(config.dataDir()))) {
                    checkedDisks.add(disk);
                    addAll(findings, "", MachineShares.check(resolved, config, machine.resolved(), group -> system));
                    addAll(findings, name, checkDevice(disk, config));
                }
                addAll(findings, name, checkReplica(disk, config));
            } catch (ConfigException e) {
                findings.add(new Finding(name, invalidConfiguration(Optional.of(file), e)));
            }
        });
        return findings.stream().distinct().toList();
    }

    private static void addAll(List<Finding> findings, String brokerGroup, List<SystemCheckResult> results) {
        results.forEach(result -> findings.add(new Finding(brokerGroup, result)));
    }

    /**
     * Runs all checks of the machine and the broker configuration, which may take several seconds. If no configuration
     * file is given, the configuration is read from environment variables.
     */
    public List<SystemCheckResult> runAllChecks(Optional<Path> configFile) {
        LinuxSystemInfo machine = process(configFile, List.of());
        List<SystemCheckResult> findings = new ArrayList<>(systemChecks(machine).runAll());
        BrokerConfig config;
        try {
            ResolvedConfig resolved = BrokerConfigFile.resolve(configFile, environment);
            config = BrokerConfigKeys.configOf(resolved);
            if (!resolved.groups().isEmpty()) {
                Function<String, SystemChecks> ofGroup =
                        group -> systemChecks(process(configFile, List.of("--group=" + group)));
                findings = new ArrayList<>(ofGroup.apply(config.group()).runAll());
                findings.addAll(MachineShares.check(resolved, config, Map.of(), ofGroup));
            }
        } catch (ConfigException e) {
            findings.add(invalidConfiguration(configFile, e));
            return findings;
        }
        DiskChecks disk = new DiskChecks(machine, config.dataDir());
        findings.addAll(checkDevice(disk, config));
        findings.addAll(checkReplica(disk, config));
        return findings;
    }

    private static SystemCheckResult invalidConfiguration(Optional<Path> configFile, ConfigException e) {
        if (configFile.isEmpty()) {
            return SystemCheckResult.unknown(
                    CONFIGURATION_CHECK_NAME, "none: --config adds disk, addresses and keys", VALID_CONFIG_TEXT);
        }
        return SystemCheckResult.ok(CONFIGURATION_CHECK_NAME, configFile.get().toString(), VALID_CONFIG_TEXT)
                .problemIf(
                        true,
                        String.join("; ", e.problems()),
                        "correct the configuration; the disk, addresses and certificates are then checked too");
    }

    private List<SystemCheckResult> checkDevice(DiskChecks disk, BrokerConfig config) {
        return List.of(
                disk.checkFileSystem(),
                disk.checkIoScheduler(),
                fileSystemRoot.equals(ROOT)
                        ? disk.checkFsyncLatency(
                                config.raft().timing().electionMin().dividedBy(2), System::nanoTime)
                        : SystemCheckResult.unknown(DiskChecks.FSYNC_CHECK_NAME, "not measured with --root", ""));
    }

    private List<SystemCheckResult> checkReplica(DiskChecks disk, BrokerConfig config) {
        StorageConfig storage = config.raft().storage();
        List<SystemCheckResult> findings = new ArrayList<>();
        findings.add(disk.checkFreeSpace(storage.maxBytes(), storage.segmentBytes()));
        findings.addAll(new AdvertisedListenerCheck(config, HostPort::resolve).runAll());
        findings.addAll(new CredentialFileChecks(config, environment, InstantSource.system()).runAll());
        return findings;
    }

    /** Returns one line per problem for {@code --check}. Omits checks that need a disk write or a DNS lookup. */
    List<String> runQuickSystemChecks(BrokerConfig config) {
        LinuxSystemInfo machine = LinuxSystemInfo.withRoot(fileSystemRoot);
        DiskChecks disk = new DiskChecks(machine, config.dataDir());
        StorageConfig storage = config.raft().storage();
        List<SystemCheckResult> findings = new ArrayList<>(systemChecks(machine).runAll());
        findings.addAll(
                List.of(disk.checkFileSystem(), disk.checkFreeSpace(storage.maxBytes(), storage.segmentBytes())));
        return problems(findings);
    }

    static BrokerDoctor withOptionsOfThisJvm() {
        List<String> options = ManagementFactory.getRuntimeMXBean().getInputArguments();
        return new BrokerDoctor(ROOT, Map.of(JAVA_OPTIONS_VARIABLE, String.join(" ", options)));
    }

    /** Returns one line for each resource that this machine's replicas exceed together. */
    List<String> sharingProblems(ResolvedConfig resolved, BrokerConfig config, Map<String, ResolvedConfig> inProcess) {
        return problems(MachineShares.check(
                resolved, config, inProcess, group -> systemChecks(LinuxSystemInfo.withRoot(fileSystemRoot))));
    }

    private LinuxSystemInfo process(Optional<Path> configFile, List<String> arguments) {
        LinuxSystemInfo self = LinuxSystemInfo.withRoot(fileSystemRoot);
        return configFile
                .map(file -> self.ofRunningServerProcess(BROKER_COMMANDS, file, arguments))
                .orElse(self);
    }

    private static List<String> problems(List<SystemCheckResult> findings) {
        return findings.stream()
                .filter(SystemCheckResult::isProblem)
                .map(SystemCheckResult::formatLine)
                .toList();
    }

    private SystemChecks systemChecks(LinuxSystemInfo machine) {
        return new SystemChecks(machine, environment.getOrDefault(JAVA_OPTIONS_VARIABLE, ""));
    }
}
