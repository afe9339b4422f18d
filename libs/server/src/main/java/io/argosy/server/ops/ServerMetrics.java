package io.argosy.server.ops;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.DoubleSupplier;

/** The metrics of a server process: the standard JVM metrics, and those that components add to {@link #registry()}. */
public final class ServerMetrics implements AutoCloseable {

    static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final JvmGcMetrics gc = new JvmGcMetrics();
    private final List<Runnable> preScrapeHooks = new CopyOnWriteArrayList<>();

    /**
     * Creates a Prometheus registry with the JVM, process and build metrics.
     *
     * @param component the server type, {@code broker} or {@code namesrv}
     */
    public ServerMetrics(String component, String version) {
        Gauge.builder("argosy.up", () -> 1)
                .description("Always 1 while the process responds")
                .register(registry);
        Gauge.builder("argosy.build.info", () -> 1)
                .description("Always 1; the labels identify the running software")
                .tag("component", component)
                .tag("version", version)
                .tag("java", Runtime.version().toString())
                .register(registry);
        new JvmMemoryMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        new ProcessorMetrics().bindTo(registry);
        new FileDescriptorMetrics().bindTo(registry);
        new UptimeMetrics().bindTo(registry);
        gc.bindTo(registry);
    }

    public MeterRegistry registry() {
        return registry;
    }

    /** Registers a gauge that is evaluated on each scrape. */
    public void registerGauge(String name, String description, DoubleSupplier value) {
        Gauge.builder(name, value, DoubleSupplier::getAsDouble)
                .description(description)
                .strongReference(true)
                .register(registry);
    }

    /** Registers an action to run before each scrape, for metrics that are too expensive to update continuously. */
    public void beforeScrape(Runnable action) {
        preScrapeHooks.add(action);
    }

    /**
     * Returns the metrics in Prometheus text format 0.0.4. Scrapes run one at a time, because each scrape first
     * rebuilds some time series that another scrape could be reading.
     */
    public synchronized String scrape() {
        preScrapeHooks.forEach(Runnable::run);
        return registry.scrape();
    }

    @Override
    public void close() {
        gc.close();
        registry.close();
    }
}
