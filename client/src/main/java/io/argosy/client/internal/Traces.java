package io.argosy.client.internal;

import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Supplier;

/**
 * Propagates the application's OpenTelemetry trace context through messages. A message carries the context of the span
 * in which it was sent in the property {@code traceparent}, which the instrumentation of every language reads.
 */
public interface Traces {

    /** The implementation for this process, which does nothing if OpenTelemetry is not on the class path. */
    Traces OF_PROGRAM = find();

    /** Returns the properties that carry the current trace context, or an empty map outside a trace. */
    Map<String, String> now();

    /**
     * Runs the work within the trace context that a message carries.
     *
     * @param properties supplies the message's properties
     */
    <T> T in(Supplier<Map<String, String>> properties, Callable<T> work) throws Exception;

    private static Traces find() {
        try {
            Class.forName("io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator");
            return new OpenTelemetryTraces();
        } catch (ClassNotFoundException | LinkageError e) {
            return new NoTraces(); // The application does not use OpenTelemetry.
        }
    }

    /** The no-op implementation for applications without OpenTelemetry. */
    final class NoTraces implements Traces {

        @Override
        public Map<String, String> now() {
            return Map.of();
        }

        @Override
        public <T> T in(Supplier<Map<String, String>> properties, Callable<T> work) throws Exception {
            return work.call();
        }
    }
}
