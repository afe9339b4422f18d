package io.argosy.wire.grpc;

import java.util.function.DoubleSupplier;

/** Accepts gauges, whose values are read whenever the metrics are scraped. */
@FunctionalInterface
public interface GaugeRegistry {

    void add(String name, String description, DoubleSupplier value);
}
