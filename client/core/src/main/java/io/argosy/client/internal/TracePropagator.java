package io.argosy.client.internal;

import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Supplier;

/**
 * Propagates the application's OpenTelemetry trace context through messages. The context of the sending span is stored
 * in the message property {@code traceparent}, where the OpenTelemetry instrumentation of any language can read it.
 */
public interface TracePropagator {

    /** The implementation for this process, which does nothing if OpenTelemetry is not on the class path. */
    TracePropagator INSTANCE = find();

    /** Returns the properties that carry the current trace context, or an empty map outside a trace. */
    Map<String, String> currentTraceHeaders();

    /**
     * Runs the work within the trace context that a message carries.
     *
     * @param properties supplies the message's properties
     */
    <T> T runInContext(Supplier<Map<String, String>> properties, Callable<T> work) throws Exception;

    private static TracePropagator find() {
        try {
            Class.forName("io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator");
            return new OpenTelemetryPropagator();
        } catch (ClassNotFoundException | LinkageError e) {
            return new NoOpPropagator(); // The application does not use OpenTelemetry.
        }
    }

    /** The no-op implementation for applications without OpenTelemetry. */
    final class NoOpPropagator implements TracePropagator {

        @Override
        public Map<String, String> currentTraceHeaders() {
            return Map.of();
        }

        @Override
        public <T> T runInContext(Supplier<Map<String, String>> properties, Callable<T> work) throws Exception {
            return work.call();
        }
    }
}
