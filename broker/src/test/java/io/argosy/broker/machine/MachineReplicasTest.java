package io.argosy.broker.machine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.machine.LocalReplica.State;
import io.argosy.raft.node.FatalErrorHandler;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.server.config.ConfigException;
import io.argosy.server.process.ExitCode;
import io.argosy.server.process.ServerStartException;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The supervision of a machine's replicas, with servers that only lock their directory. */
final class MachineReplicasTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    private final Server g1 = new Server("g1");
    private final Server g2 = new Server("g2");
    private final List<ReplicaDefinition> configured = new CopyOnWriteArrayList<>(List.of(g1, g2));
    private volatile boolean isConfigurationInvalid;
    private MachineReplicas replicas;

    @BeforeEach
    void create() {
        replicas = new MachineReplicas(configured, this::readConfiguration, FileSystemDisk::new, 8 << 20);
    }

    private List<ReplicaDefinition> readConfiguration() {
        if (isConfigurationInvalid) {
            throw new ConfigException(List.of("a typo"));
        }
        return configured;
    }

    @AfterEach
    void close() {
        replicas.close();
    }

    @Test
    void processIsNotReadyBeforeItsReplicasStart() {
        try (var status = new MachineStatus(replicas, () -> 0)) {
            assertThat(status.problems()).containsEntry("process", "g1: starting; g2: starting");
        }
    }

    @Test
    void restartLeavesAStoppedReplicaStopped() {
        replicas.startAll();
        replicas.stop(List.of("g2")).join();

        replicas.start(replicas.checkedDefinitions(List.of(), true), true).join();

        assertThat(List.of(stateOf("g1"), stateOf("g2"))).containsExactly(State.RUNNING, State.STOPPED);
    }

    @Test
    void restartLeavesAForgottenReplicaStopped() {
        startBoth();
        replicas.stop(List.of("g2")).join();
        configured.remove(g2);
        replicas.forgetRetired();
        configured.add(g2);

        assertThat(replicas.checkedDefinitions(List.of(), true)).containsExactly(g1);
        assertThat(replicas.checkedDefinitions(List.of(), false)).containsExactly(g2);
        assertThat(directory.resolve("g2.stopped"))
                .as("a full disk has room for the marker")
                .isEmptyFile();
    }

    @Test
    void retryUsesThePreviousConfigurationWhileTheFilesAreInvalid() {
        startBoth();
        isConfigurationInvalid = true;

        g1.fatalErrors.get(0).onFatalError(FatalErrorHandler.EXIT_STATE_CORRUPT, new IOException());

        await().atMost(TIMEOUT).until(() -> g1.fatalErrors.size() == 2 && g1.running.get() == 1);
    }

    @Test
    void processExitsWithACodeThatIsRetriedIfAnyReplicaHasOne() {
        g1.beforeStart = () -> {
            throw new ConfigException(List.of("no secret"));
        };
        g2.beforeStart = () -> {
            throw new ServerStartException(ExitCode.START_FAILED, "the port is in use");
        };

        assertThatThrownBy(replicas::startAll).hasMessageContaining("g2: the port is in use");
    }

    @Test
    void slowStartDelaysNoOtherReplica() {
        var recovered = new CompletableFuture<Void>();
        g1.beforeStart = recovered::join;

        replicas.startAll();
        replicas.stop(List.of("g2")).join();

        assertThat(List.of(stateOf("g1"), stateOf("g2"))).containsExactly(State.STARTING, State.STOPPED);
        recovered.complete(null);
        awaitState("g1", State.RUNNING);
    }

    @Test
    void invalidReplicaDoesNotKeepTheOthersFromStarting() {
        g1.beforeStart = () -> {
            throw new ConfigException(List.of("no secret"));
        };

        replicas.startAll();

        awaitState("g1", State.FAILED);
        assertThat(stateOf("g2")).isEqualTo(State.RUNNING);
    }

    @Test
    void processFailsWithTheReplicasExitCodeIfNoneStarts() {
        g1.beforeStart = () -> {
            throw new ServerStartException(ExitCode.DATA_FOLDER_REFUSED, "not this replica's data");
        };
        g2.beforeStart = g1.beforeStart;

        assertThatThrownBy(replicas::startAll)
                .hasMessageContaining("g1: not this replica's data")
                .isInstanceOfSatisfying(
                        ServerStartException.class,
                        e -> assertThat(e.exitCode()).isEqualTo(ExitCode.DATA_FOLDER_REFUSED));
    }

    @Test
    void retryAfterACorruptStateUsesTheCurrentConfiguration() {
        startBoth();
        Server edited = new Server("g1");
        configured.set(0, edited);

        g1.fatalErrors.get(0).onFatalError(FatalErrorHandler.EXIT_STATE_CORRUPT, new IOException());

        await().atMost(TIMEOUT).until(() -> edited.running.get() == 1);
        assertThat(g1.running).hasValue(0);
    }

    @Test
    void fatalErrorWaitsForAnOperatorAndHidesItsText() {
        startBoth();

        g1.fatalErrors
                .get(0)
                .onFatalError(FatalErrorHandler.EXIT_INTERNAL_ERROR, new IllegalStateException("card 4111"));

        await().atMost(TIMEOUT).until(() -> g1.running.get() == 0);
        ReplicaFailure failure = replica("g1").condition().failure().orElseThrow();
        assertThat(failure.isRetried()).isFalse();
        assertThat(failure.describe("g1")).contains("IllegalStateException").doesNotContain("4111");
        assertThat(g2.running).hasValue(1);
    }

    @Test
    void lateErrorOfAnEarlierStartIsIgnored() {
        startBoth();
        replicas.start(List.of(g1), true).join();

        g1.fatalErrors.get(0).onFatalError(FatalErrorHandler.EXIT_INTERNAL_ERROR, new IllegalStateException());
        replicas.start(List.of(g1), false).join();

        assertThat(g1.fatalErrors).hasSize(2);
        assertThat(stateOf("g1")).isEqualTo(State.RUNNING);
    }

    @Test
    void stopFailsWhileTheDirectoryIsStillHeld() throws IOException {
        startBoth();
        g1.keepsLock = true;

        assertThatThrownBy(() -> replicas.stop(List.of("g1")).join()).hasMessageContaining("holds its data directory");
        assertThatThrownBy(() -> replicas.start(List.of(g1), false).join())
                .hasMessageContaining("holds its data directory");

        g1.locks.get(0).close();
        replicas.start(List.of(g1), false).join();
        assertThat(stateOf("g1")).isEqualTo(State.RUNNING);
    }

    @Test
    void replicaKeepsRunningIfItsStopCannotBeRecorded() throws IOException {
        startBoth();
        Files.createDirectory(directory.resolve("g1.stopped"));

        assertThatThrownBy(() -> replicas.stop(List.of("g1")).join()).hasMessageContaining("g1 was not stopped");
        assertThat(g1.running).hasValue(1);
    }

    @Test
    void heapIsDividedByWeightAndReturnsOnlyFromARetiredReplica() {
        startBoth();
        Server large = new Server("g3");
        large.weight = 2;
        configured.add(large);
        long heap = Runtime.getRuntime().maxMemory();

        replicas.start(replicas.checkedDefinitions(List.of(), false), false).join();
        replicas.stop(List.of("g3")).join();
        replicas.forgetRetired();
        assertThat(g1.resources.get(0).share().heapBytes()).isEqualTo(heap / 4);

        configured.remove(large);
        replicas.forgetRetired();
        assertThat(g1.resources).singleElement().matches(given -> given.share().heapBytes() == heap / 2);
    }

    @Test
    void restartOfOneReplicaAppliesTheNewWeightsOfAll() {
        startBoth();
        for (int i = 0; i < 2; i++) {
            Server edited = new Server("g" + (i + 1));
            edited.weight = 10;
            configured.set(i, edited);
        }

        replicas.start(replicas.checkedDefinitions(List.of("g1"), true), true).join();

        assertThat(replica("g2").heapBytes()).isEqualTo(replica("g1").heapBytes());
    }

    @Test
    void replicaThatRunsSeparatelyKeepsItsMarker() throws IOException {
        startBoth();
        replicas.stop(List.of("g2")).join();

        try (Closeable _ = new FileSystemDisk().lock(g2.dataDir())) {
            assertThatThrownBy(() -> replicas.start(List.of(g2), false).join())
                    .hasMessageContaining("g2 runs in another process");
            assertThatThrownBy(() -> replicas.stop(List.of("g2")).join())
                    .hasMessageContaining("g2 runs in another process");
            assertThat(replicas.checkedDefinitions(List.of(), false)).isEmpty();
        }

        assertThat(stateOf("g2")).isEqualTo(State.STOPPED);
        assertThat(directory.resolve("g2.stopped")).exists();
    }

    @Test
    void failedReplicaReturnsAfterTheConfigurationHasOmittedItForAWhile() {
        startBoth();
        configured.remove(g2);
        g2.fatalErrors.get(0).onFatalError(FatalErrorHandler.EXIT_STATE_CORRUPT, new IOException());
        await().atMost(TIMEOUT)
                .until(() -> replica("g2")
                        .condition()
                        .failure()
                        .filter(failure -> failure.reason().contains("no longer has"))
                        .isPresent());
        assertThat(replicas.checkedDefinitions(List.of("g1"), true)).containsExactly(g1);

        configured.add(g2);

        awaitState("g2", State.RUNNING);
    }

    @Test
    void restartThatOverlapsAStopLeavesTheReplicaStopped() {
        startBoth();
        List<ReplicaDefinition> checked = replicas.checkedDefinitions(List.of(), true);
        replicas.stop(List.of("g1")).join();

        replicas.start(checked, true).join();

        assertThat(stateOf("g1")).isEqualTo(State.STOPPED);
        assertThat(directory.resolve("g1.stopped")).exists();
    }

    @Test
    void firstStopFailsTooWhileAnotherProcessHasTheDirectory() throws IOException {
        try (Closeable _ = new FileSystemDisk().lock(Files.createDirectories(g2.dataDir()))) {
            replicas.startAll();
            awaitState("g2", State.FAILED);

            assertThatThrownBy(() -> replicas.stop(List.of("g2")).join())
                    .hasMessageContaining("g2 runs in another process");
        }
    }

    private void startBoth() {
        replicas.startAll();
        awaitState("g1", State.RUNNING);
        awaitState("g2", State.RUNNING);
    }

    private void awaitState(String name, State state) {
        await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(10)).until(() -> stateOf(name) == state);
    }

    private State stateOf(String name) {
        return replica(name).condition().state();
    }

    private LocalReplica replica(String name) {
        return replicas.select(List.of(name)).get(0);
    }

    private final class Server implements ReplicaDefinition {

        final String name;
        final AtomicInteger running = new AtomicInteger();
        final List<FatalErrorHandler> fatalErrors = new CopyOnWriteArrayList<>();
        final List<ReplicaResources> resources = new CopyOnWriteArrayList<>();
        final List<Closeable> locks = new CopyOnWriteArrayList<>();
        volatile Runnable beforeStart = () -> {};
        volatile boolean keepsLock;
        volatile long weight = 1;

        Server(String name) {
            this.name = name;
        }

        @Override
        public String brokerGroup() {
            return name;
        }

        @Override
        public Path dataDir() {
            return directory.resolve(name);
        }

        @Override
        public long memoryWeight() {
            return weight;
        }

        @Override
        public List<String> check() {
            return List.of();
        }

        @Override
        public AutoCloseable start(Disk disk, ReplicaResources given, FatalErrorHandler handler) {
            beforeStart.run();
            Closeable lock;
            try {
                lock = disk.lock(Files.createDirectories(dataDir()));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            locks.add(lock);
            fatalErrors.add(handler);
            resources.add(given);
            running.incrementAndGet();
            boolean first = locks.size() == 1;
            return () -> {
                running.decrementAndGet();
                if (!keepsLock || !first) {
                    lock.close();
                }
            };
        }
    }
}
