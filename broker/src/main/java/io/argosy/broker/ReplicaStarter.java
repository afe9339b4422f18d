package io.argosy.broker;

import io.argosy.broker.ConfigReloader.ConfigSource;
import io.argosy.broker.machine.ReplicaResources;
import io.argosy.broker.restore.RestoreConfig;
import io.argosy.raft.node.FatalErrorHandler;
import io.argosy.raft.storage.Disk;
import io.argosy.server.config.ConfigException;
import io.argosy.server.config.ResolvedConfig;
import io.argosy.server.config.SecretFileChecker;
import io.argosy.server.process.ServerLauncher;
import io.argosy.server.process.ServerStartException;
import java.nio.file.Files;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Validates the configuration of one replica, and starts or restores the replica. */
final class ReplicaStarter implements ServerLauncher.Starter {

    /** The surroundings in which the replica runs. */
    record Environment(Disk disk, InstantSource clock, ReplicaResources resources, FatalErrorHandler fatalErrors) {}

    private final ConfigSource source;
    private final Environment environment;
    private final ResolvedConfig config;
    private final BrokerConfig bound;
    private final Optional<RestoreConfig> restore;
    private final List<String> certificateWarnings;
    private final SecretFileChecker secret;

    /**
     * @throws ConfigException if the configuration is invalid
     * @throws ServerStartException if a file that it names is unusable
     */
    ReplicaStarter(ConfigSource source, Environment environment) {
        this.source = source;
        this.environment = environment;
        config = source.startupConfig();
        bound = BrokerConfigKeys.configOf(config);
        restore = RestoreConfigKeys.configOf(config);
        // Load the cluster secret and the certificates now, so that a dry run with --check reports the same
        // unusable files as a real start would.
        var _ = new BrokerContext(bound, environment.clock(), FatalErrorHandler.HALT);
        certificateWarnings = BrokerMain.certificateWarnings(bound);
        secret = new SecretFileChecker(bound.secretFile(), System.getenv());
    }

    @Override
    public AutoCloseable start() {
        Disk disk = environment.disk();
        InstantSource clock = environment.clock();
        ReplicaResources resources = environment.resources();
        FatalErrorHandler fatalErrors = environment.fatalErrors();
        BrokerConfig running =
                restore.map(from -> RestoringBroker.withOrigin(bound, from)).orElse(bound);
        Set<String> others = new HashSet<>(config.groups().keySet());
        others.addAll(source.replicasInProcess().get().keySet());
        others.remove(bound.group());
        var nameFile = new BrokerGroupNameFile(bound.dataDir());
        nameFile.requireNotOf(others, bound.group());
        Supplier<AutoCloseable> broker = () -> {
            AutoCloseable started = BrokerSupervisor.start(
                    () -> Broker.start(running, source, disk, clock, resources, fatalErrors), fatalErrors);
            nameFile.write(bound.group());
            return started;
        };
        return restore.isEmpty()
                ? broker.get()
                : RestoringBroker.start(bound, restore.get(), disk, clock, resources, fatalErrors, broker);
    }

    @Override
    public List<String> warnings() {
        List<String> warnings = new ArrayList<>(BrokerConfigKeys.warnings(config));
        warnings.addAll(source.ignoredSettings().apply(config));
        BrokerConfigKeys.openPortWarning(config).ifPresent(warnings::add);
        PlacementConfig.missingZoneWarning(config, bound.ownPlacement()).ifPresent(warnings::add);
        secret.weakSecretWarning().ifPresent(warnings::add);
        warnings.addAll(certificateWarnings);
        return warnings;
    }

    @Override
    public List<String> setupErrors() {
        var sharing = source.sharingProblems(config, bound);
        // An operator may have created or mounted the directory of a new replica.
        String[] stored = bound.dataDir().toFile().list((directory, name) -> !name.equals("lost+found"));
        if (!sharing.isEmpty() && stored != null && stored.length == 0) {
            throw new ConfigException(sharing);
        }
        return Stream.concat(secret.permissionError().stream(), sharing.stream())
                .toList();
    }

    @Override
    public List<String> systemSettingProblems() {
        return new BrokerDoctor(BrokerDoctor.ROOT, System.getenv()).runQuickSystemChecks(bound);
    }

    @Override
    public boolean serverMayHaveStartedBefore() {
        return Files.exists(bound.dataDir());
    }
}
