package io.argosy.broker.metrics;

import io.argosy.broker.leader.backup.Archiver;
import io.argosy.broker.leader.history.HistoryCache;
import io.argosy.proto.v1.OffloadingInfo;
import java.util.function.ToDoubleFunction;

/** Registers the metrics of offloading. Reading them downloads nothing. */
public final class OffloadingMetrics {

    private OffloadingMetrics() {}

    public static void register(BrokerMetrics metrics, Archiver archiver, HistoryCache cache) {
        Gauges gauges = (name, description, value) -> metrics.registerGauge(
                "argosy.offload." + name,
                description,
                () -> value.applyAsDouble(archiver.status().getOffloading()));
        gauges.add("enabled", "1 while the broker group offloads", info -> info.getEnabled() ? 1 : 0);
        gauges.add("limit.bytes", "Storage limit while offloading; 0 for none", OffloadingInfo::getLimitBytes);
        gauges.add("bytes", "Size of the offloaded files", OffloadingInfo::getOffloadedBytes);
        gauges.add("files", "Offloaded files", OffloadingInfo::getOffloadedFiles);
        gauges.add("cached.bytes", "Size of this replica's copies of offloaded files", OffloadingInfo::getCachedBytes);
        gauges.add("waiting.bytes", "Local bytes that are due to be offloaded", OffloadingInfo::getWaitingBytes);
        gauges.add("missing.files", "Offloaded files that the store lacks", OffloadingInfo::getMissingFiles);
        gauges.add(
                "failing",
                "1 if the last upload or a recent download has failed",
                info -> info.getProblem().isEmpty() ? 0 : 1);
        gauges.add(
                "readable.until.timestamp.seconds",
                "Time from which another cluster may delete offloaded files; 0 if none can",
                info -> info.getReadableUntilMillis() / 1000.0);
        metrics.registerGauge(
                "argosy.offload.awaited.files", "Offloaded files for which readers wait", cache::awaitedFileCount);
        metrics.registerCounter(
                "argosy.offload.downloaded.bytes", "Size of the downloaded offloaded files", cache::downloadedBytes);
    }

    @FunctionalInterface
    private interface Gauges {
        void add(String name, String description, ToDoubleFunction<OffloadingInfo> value);
    }
}
