package io.argosy.broker;

import io.argosy.broker.ConfigReloader.ConfigSource;
import io.argosy.broker.machine.ReplicaResources;
import io.argosy.raft.node.FatalErrorHandler;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.server.config.ConfigException;
import io.argosy.server.config.HostPort;
import io.argosy.server.config.ResolvedConfig;
import io.argosy.server.config.ServerArguments;
import io.argosy.server.process.ServerLauncher;
import io.argosy.server.process.ServerStartException;
import io.argosy.server.process.SoftHeapLimit;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The entry point of the broker process. Its arguments are {@code --config FILE} and overrides of individual
 * configuration keys. It runs one replica, or all replicas of the machine if the file has {@code groups} and no broker
 * group is selected.
 */
public final class BrokerMain {

    private BrokerMain() {}

    public static void main(String[] args) {
        // A disk measures the write rate of its log, so each replica has its own.
        launcher(FileSystemDisk::new, InstantSource.system()).run(args);
        SoftHeapLimit.start();
    }

    /**
     * Runs the broker process.
     *
     * @param disk the disk for the log and the replica's identity
     * @param clock the wall clock
     */
    public static void run(String[] args, Disk disk, InstantSource clock) {
        launcher(disk, clock).run(args);
    }

    /** Returns a launcher whose replicas all use the given disk. */
    public static ServerLauncher launcher(Disk disk, InstantSource clock) {
        return launcher(() -> disk, clock);
    }

    private static ServerLauncher launcher(Supplier<Disk> disks, InstantSource clock) {
        return new ServerLauncher("broker", BrokerConfigKeys.ALL, (arguments, environment) -> {
            var files = new BrokerFiles(arguments.configFile(), environment, arguments.flags());
            if (files.selectsMachine()) {
                return MachineStarter.load(files, disks, clock, arguments.checkOnly());
            }
            ResolvedConfig config = files.loadSelected();
            MachineShares.requireMemoryForOwnProcess(config);
            var starter = new ReplicaStarter(
                    new ConfigSource(config, files::loadSelected, files::ignoredSettings, Map::of),
                    new ReplicaStarter.Environment(
                            disks.get(), clock, ReplicaResources.ofOwnProcess(), FatalErrorHandler.HALT));
            return new ServerLauncher.Launch(config.allSettings(), config.explicitSettings(), starter);
        });
    }

    /**
     * Returns the configuration of a broker that is started with these keys and values, and with no file or environment.
     *
     * @throws ConfigException if a key or value is invalid
     */
    public static BrokerConfig configOf(Map<String, String> settings) {
        List<String> flags = settings.entrySet().stream()
                .map(setting -> "--" + setting.getKey() + "=" + setting.getValue())
                .toList();
        return BrokerConfigKeys.configOf(ServerArguments.parse(flags).load(BrokerConfigKeys.ALL, Map.of()));
    }

    /** Returns warnings for certificates that do not match this replica's advertised addresses. */
    static List<String> certificateWarnings(BrokerConfig config) {
        Optional<ReplicaAddresses> self = Optional.ofNullable(config.replicas().get(config.replica()));
        try {
            return config.tls()
                    .certificateWarnings(
                            self.stream()
                                    .flatMap(told -> Stream.of(told.peer(), told.admin()))
                                    .map(HostPort::host)
                                    .distinct()
                                    .toList(),
                            self.stream().map(told -> told.client().host()).toList());
        } catch (IOException | GeneralSecurityException e) {
            throw ServerStartException.badFile("certificates", e);
        }
    }
}
