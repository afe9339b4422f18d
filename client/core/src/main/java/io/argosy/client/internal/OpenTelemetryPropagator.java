package io.argosy.client.internal;

import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.Scope;
import io.opentelemetry.context.propagation.TextMapGetter;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Propagates trace context through messages with OpenTelemetry. This class is loaded only if OpenTelemetry is on the
 * class path. It never reads the global OpenTelemetry instance, because reading it would prevent the application from
 * setting that instance later.
 */
final class OpenTelemetryPropagator implements TracePropagator {

    private static final W3CTraceContextPropagator W3C_PROPAGATOR = W3CTraceContextPropagator.getInstance();

    private static final TextMapGetter<Map<String, String>> PROPERTY_GETTER = new TextMapGetter<>() {
        @Override
        @SuppressWarnings("deprecation") // Older OpenTelemetry versions require this method.
        public Iterable<String> keys(Map<String, String> properties) {
            return properties.keySet();
        }

        @Override
        public @Nullable String get(@Nullable Map<String, String> properties, String key) {
            return properties == null ? null : properties.get(key);
        }
    };

    @Override
    public Map<String, String> currentTraceHeaders() {
        if (!Span.current().getSpanContext().isValid()) {
            return Map.of();
        }
        Map<String, String> fields = new HashMap<>();
        W3C_PROPAGATOR.inject(Context.current(), fields, (target, key, value) -> {
            if (target != null) {
                target.put(key, value);
            }
        });
        return fields;
    }

    @Override
    public <T> T runInContext(Supplier<Map<String, String>> of, Callable<T> work) throws Exception {
        Map<String, String> properties = of.get();
        if (!properties.containsKey("traceparent")) {
            return work.call();
        }
        Scope scope = W3C_PROPAGATOR
                .extract(Context.current(), properties, PROPERTY_GETTER)
                .makeCurrent();
        try {
            return work.call();
        } finally {
            scope.close();
        }
    }
}
