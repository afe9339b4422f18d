package io.argosy.broker.simulation.leader;

import io.argosy.broker.leader.history.HistoryCache;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.simulation.checker.HistoryChecker;
import io.argosy.broker.simulation.checker.RuleViolation;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.HistoryManifest;
import io.argosy.broker.state.history.HistoryReader;
import io.argosy.broker.state.history.OffloadedFileCache;
import io.argosy.broker.state.history.Offloading;
import io.argosy.broker.state.history.SetOffloading;
import io.argosy.raft.storage.FaultyDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Switches offloading, evicts and damages cached files, and checks that the store has the offloaded ones. It does nothing in a history
 * without {@link Script#offloads}.
 */
final class SimulatedOffloading {

    private static final long TICK_MILLIS = 100;
    private static final Path CACHE_PATH = Machine.DATA_DIRECTORY.resolve(HistoryDirectory.CACHE_NAME);

    private final BrokerSimulation simulation;
    private final SplittableRandom random;

    /** Each offloaded file as the store has returned it at its commit. */
    private final HistoryDirectory observedFiles;

    private final Map<BrokerProcess, Long> downloadedBytes = new HashMap<>();
    private int ticksPerEviction;
    private long localLogBytes;

    SimulatedOffloading(BrokerSimulation simulation, long seed) {
        this.simulation = simulation;
        this.random = new SplittableRandom(seed * 0x9E3779B97F4A7C15L + 150);
        try {
            this.observedFiles = HistoryDirectory.open(new FaultyDisk(random.split()), Machine.DATA_DIRECTORY);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void start() {
        Script script = simulation.script();
        ticksPerEviction = 1 << random.nextInt(7);
        localLogBytes = script.hasFloodProducer() ? 5_000 + random.nextLong(40_000) : 200 + random.nextLong(2_000);
        simulation.backup().enable(random);
        if (script.offloadsWithoutLimit() || random.nextInt(4) > 0) {
            setEnabled(true);
        }
        tick();
    }

    void setEnabled(boolean enabled) {
        Script script = simulation.script();
        var settings = new Offloading(enabled, script.offloadsWithoutLimit() ? 0 : script.logBytesMax(), localLogBytes);
        simulation.checker().recordEvent("an operator switches offloading " + (enabled ? "on" : "off"));
        simulation.commitWithRetry(now -> new SetOffloading(now, settings), index -> {});
    }

    private List<BrokerProcess> replicas() {
        return simulation.group().machines().stream()
                .flatMap(machine -> machine.process().stream())
                .toList();
    }

    private void tick() {
        for (BrokerProcess replica : replicas()) {
            HistoryCache cache = replica.leader().historyCache();
            if (cache.awaitedFileCount() > 0 || cache.problem().isPresent()) {
                simulation.checker().allowDownloadDelay(TICK_MILLIS);
            }
            if (cache.downloadedBytes() > downloadedBytes.getOrDefault(replica, 0L)) {
                downloadedBytes.put(replica, cache.downloadedBytes());
                simulation.checker().allowDownloadDelay(TICK_MILLIS);
                simulation.checker().count("downloads");
            }
            if (random.nextInt(ticksPerEviction) == 0) {
                replica.runAfter(random.nextLong(TICK_MILLIS * VirtualTime.MILLI), () -> evict(replica));
            }
        }
        simulation.time().schedule(TICK_MILLIS * VirtualTime.MILLI, this::tick);
    }

    private void evict(BrokerProcess replica) {
        HistoryDirectory cache = replica.state().localHistory().directory().cache();
        HistoryManifest manifest = replica.state().history().manifest();
        for (HistoryFileName name : cache.names()) {
            if (!manifest.isLive(name) || random.nextInt(4) == 0) {
                continue;
            }
            if (random.nextInt(20) == 0) {
                Path path = CACHE_PATH.resolve(name.toString());
                replica.machine().disk().flipBits(path, random.nextInt(name.sizeBytes()), 1 + random.nextInt(255));
                simulation.checker().count("damaged copies");
                continue;
            }
            try {
                cache.delete(name);
            } catch (IOException e) {
                simulation.checker().recordEvent("an eviction fails: " + e);
                return;
            }
        }
        // This also empties the cache of index pages.
        replica.state().queues().historyReader().setCache(replica.leader().historyCache());
    }

    void onFileCommitted(HistoryFileName name) {
        Optional<ByteBuffer> content = simulation.backup().readHistoryFile(name);
        simulation.checker().checkStored(name.toString(), content.isPresent());
        simulation.checker().count("offloaded files");
        try {
            observedFiles.install(name, content.orElseThrow());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Runs an observer's read, which must neither wait for a download nor fill the replica's caches. */
    <T> T readWithoutDownloads(BrokerProcess replica, Supplier<T> read) {
        if (!simulation.script().offloads()) {
            return read.get();
        }
        HistoryReader reader = replica.state().queues().historyReader();
        reader.setCache(new OffloadedFileCache() {
            @Override
            public <R> R read(HistoryFile file, int topicId, Function<HistoryDirectory, R> fromDirectory) {
                return fromDirectory.apply(observedFiles);
            }
        });
        try {
            return read.get();
        } finally {
            reader.setCache(replica.leader().historyCache());
        }
    }

    /** Returns a violation while a file is on the wrong side. A flood may not fit onto the replicas, and compacted topics stay there. */
    Optional<RuleViolation> findUnconverted() {
        if (!simulation.script().offloads() || simulation.script().hasFloodProducer()) {
            return Optional.empty();
        }
        return simulation
                .leader()
                .map(leader -> leader.state().history().manifest())
                .flatMap(manifest -> manifest.filesIn(HistoryFile.State.LIVE).stream()
                        .filter(file ->
                                file.isOffloaded() != manifest.offloading().enabled())
                        .findFirst()
                        .map(file -> HistoryChecker.unconvertedFile(file.name().toString())));
    }
}
