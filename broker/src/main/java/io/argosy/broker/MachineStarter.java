package io.argosy.broker;

import io.argosy.broker.ConfigReloader.ConfigSource;
import io.argosy.broker.machine.MachineProcess;
import io.argosy.broker.machine.ReplicaDefinition;
import io.argosy.broker.machine.ReplicaResources;
import io.argosy.raft.node.FatalErrorHandler;
import io.argosy.raft.storage.Disk;
import io.argosy.server.config.ConfigException;
import io.argosy.server.config.ResolvedConfig;
import io.argosy.server.config.ServerConfigKeys;
import io.argosy.server.process.ServerLauncher;
import io.argosy.wire.auth.PeerCredentials;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Validates the configuration of all replicas of this machine, and starts the process that runs them. */
final class MachineStarter implements ServerLauncher.Starter {

    private static final Logger log = LoggerFactory.getLogger(MachineStarter.class);

    private final BrokerFiles files;
    private final Supplier<Disk> disks;
    private final InstantSource clock;
    private final MachineConfig machine;
    private final List<String> warnings = new ArrayList<>();
    private final List<String> systemProblems = new ArrayList<>();

    private MachineStarter(BrokerFiles files, Supplier<Disk> disks, InstantSource clock) {
        this.files = files;
        this.disks = disks;
        this.clock = clock;
        this.machine = MachineConfig.readRequiringReplicas(files);
    }

    /**
     * @param checkOnly whether to check every replica now. A real start checks each when it starts, so that an invalid
     *     replica does not keep the others from starting
     */
    static ServerLauncher.Launch load(BrokerFiles files, Supplier<Disk> disks, InstantSource clock, boolean checkOnly) {
        var starter = new MachineStarter(files, disks, clock);
        if (checkOnly) {
            starter.checkReplicas();
        }
        return new ServerLauncher.Launch(starter.linesOfAllReplicas(ResolvedConfig::allSettings), List.of(), starter);
    }

    private void checkReplicas() {
        machine.resolved().forEach((name, config) -> {
            ReplicaStarter replica = new Definition(config, machine).starterForChecks();
            replica.checkSetup().forEach(warning -> warnings.add(name + ": " + warning));
            systemProblems.addAll(replica.systemSettingProblems());
        });
    }

    private List<String> linesOfAllReplicas(Function<ResolvedConfig, List<String>> linesOf) {
        List<String> lines = new ArrayList<>();
        machine.resolved()
                .forEach((name, config) -> linesOf.apply(config).forEach(line -> lines.add(name + ": " + line)));
        return lines;
    }

    @Override
    public List<String> warnings() {
        return warnings;
    }

    @Override
    public List<String> systemSettingProblems() {
        return systemProblems.stream().distinct().toList();
    }

    @Override
    public AutoCloseable start() {
        ResolvedConfig first = machine.first();
        PeerCredentials credentials = BrokerContext.credentials(
                ServerConfigKeys.tlsConfig(first),
                BrokerContext.secret(first.get(ServerConfigKeys.SECRET_FILE)),
                new SecureRandom());
        return MachineProcess.start(new MachineProcess.Settings(
                definitionsOf(machine),
                () -> definitionsOf(MachineConfig.read(files)),
                disks,
                MachineShares.stateCacheBytes(
                        machine.resolved().values(), Runtime.getRuntime().maxMemory()),
                machine.adminAddress(),
                machine.opsAddress(),
                credentials,
                BrokerContext.SYSTEM_NANO_CLOCK));
    }

    private List<ReplicaDefinition> definitionsOf(MachineConfig current) {
        return current.resolved().values().stream()
                .<ReplicaDefinition>map(config -> new Definition(config, current))
                .toList();
    }

    private final class Definition implements ReplicaDefinition {

        private final ResolvedConfig config;
        private final MachineConfig current;

        /** A retry while the files are invalid starts this definition again, and must not undo a reload. */
        private volatile ResolvedConfig reloaded;

        Definition(ResolvedConfig config, MachineConfig current) {
            this.config = config;
            this.reloaded = config;
            this.current = current;
        }

        @Override
        public String brokerGroup() {
            return config.get(BrokerConfigKeys.GROUP);
        }

        @Override
        public Path dataDir() {
            return config.get(BrokerConfigKeys.DATA_DIR);
        }

        @Override
        public long memoryWeight() {
            return MachineShares.memoryWeight(config, current.resolved().values());
        }

        @Override
        public List<String> check() {
            machine.requireSameProcessSettings(current);
            return starterForChecks().checkSetup();
        }

        ReplicaStarter starterForChecks() {
            return starter(disks.get(), ReplicaResources.ofOwnProcess(), FatalErrorHandler.HALT);
        }

        @Override
        public AutoCloseable start(Disk disk, ReplicaResources resources, FatalErrorHandler fatalErrors) {
            reloaded.explicitSettings().forEach(setting -> log.info("setting {}", setting));
            ReplicaStarter starter = starter(disk, resources, fatalErrors);
            starter.checkSetup().forEach(log::warn);
            return starter.start();
        }

        /** @throws ConfigException if the configuration is invalid */
        private ResolvedConfig reload() {
            ResolvedConfig loaded = files.loadGroup(brokerGroup());
            if (BrokerConfigKeys.configOf(loaded).dataDir().equals(dataDir())) {
                reloaded = loaded;
            }
            return loaded;
        }

        /** A mistake in another broker group's file must not fail this replica's retry. */
        private Map<String, ResolvedConfig> replicasInProcess() {
            try {
                return MachineConfig.read(files).resolved();
            } catch (ConfigException e) {
                log.warn(
                        "the other replicas are checked as they were last configured: {}",
                        String.join("; ", e.problems()));
                return current.resolved();
            }
        }

        /** @throws ConfigException if the configuration is invalid */
        private ReplicaStarter starter(Disk disk, ReplicaResources resources, FatalErrorHandler fatalErrors) {
            // A reload uses the heap of the start, so that it reports no changed default.
            long heapBytes = resources.share().heapBytes();
            UnaryOperator<ResolvedConfig> fitted = loaded -> MachineShares.withDefaultsForHeap(loaded, heapBytes);
            var source = new ConfigSource(
                    fitted.apply(reloaded),
                    () -> fitted.apply(reload()),
                    files::ignoredSettings,
                    this::replicasInProcess);
            return new ReplicaStarter(source, new ReplicaStarter.Environment(disk, clock, resources, fatalErrors));
        }
    }
}
