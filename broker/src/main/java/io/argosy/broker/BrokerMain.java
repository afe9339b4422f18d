package io.argosy.broker;

import io.argosy.raft.node.FailureHook;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.server.config.Config;
import io.argosy.server.config.HostPort;
import io.argosy.server.config.SecretFile;
import io.argosy.server.process.ServerProcess;
import io.argosy.server.process.StartException;
import java.io.IOException;
import java.nio.file.Files;
import java.security.GeneralSecurityException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The entry point of the broker process. It accepts {@code --config FILE} and overrides of single keys. */
public final class BrokerMain {

    private static final Logger log = LoggerFactory.getLogger(BrokerMain.class);

    private BrokerMain() {}

    public static void main(String[] args) {
        run(args, new FileSystemDisk(), InstantSource.system());
    }

    /**
     * Runs the broker process.
     *
     * @param disk the disk for the log and the replica's identity
     * @param clock the wall clock
     */
    public static void run(String[] args, Disk disk, InstantSource clock) {
        // Threads that own replicated state halt the process themselves. Any other uncaught error ends only its thread.
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) ->
                log.error("thread terminated by an uncaught error thread={}", thread.getName(), failure));
        new ServerProcess("broker", BrokerKeys.ALL, config -> {
                    BrokerConfig bound = BrokerKeys.configOf(config);
                    // Load the secret and certificates now, so that --check rejects the same files as a real start.
                    var unused = new Ground(bound, clock, FailureHook.HALT);
                    List<String> certificates = certificateWarnings(bound);
                    SecretFile secret = new SecretFile(bound.secretFile(), System.getenv());
                    return new ServerProcess.Starter() {
                        @Override
                        public AutoCloseable start() {
                            return start(() -> config);
                        }

                        @Override
                        public AutoCloseable start(Supplier<Config> again) {
                            return Broker.start(
                                    bound, new Reloading.Source(config, again), disk, clock, FailureHook.HALT);
                        }

                        @Override
                        public List<String> warnings() {
                            List<String> warnings = new ArrayList<>(BrokerKeys.warnings(config));
                            BrokerKeys.openByDefault(config).ifPresent(warnings::add);
                            secret.warning().ifPresent(warnings::add);
                            warnings.addAll(certificates);
                            return warnings;
                        }

                        @Override
                        public List<String> mistakes() {
                            return secret.mistake().stream().toList();
                        }

                        @Override
                        public List<String> ofMachine() {
                            return new BrokerDoctor(BrokerDoctor.ROOT, System.getenv()).glance(bound);
                        }

                        @Override
                        public boolean mayHaveRun() {
                            return Files.exists(bound.dataFolder());
                        }
                    };
                })
                .run(args);
    }

    /** Returns warnings for certificates that do not match this replica's advertised addresses. */
    static List<String> certificateWarnings(BrokerConfig config) {
        Optional<ReplicaAddresses> self = Optional.ofNullable(config.replicas().get(config.replica()));
        try {
            return config.tls()
                    .warnings(
                            self.stream()
                                    .flatMap(told -> Stream.of(told.peer(), told.admin()))
                                    .map(HostPort::host)
                                    .distinct()
                                    .toList(),
                            self.stream().map(told -> told.client().host()).toList());
        } catch (IOException | GeneralSecurityException e) {
            throw StartException.badFile("certificates", e);
        }
    }
}
