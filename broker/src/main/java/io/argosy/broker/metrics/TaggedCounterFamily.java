package io.argosy.broker.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongBinaryOperator;

/**
 * A family of counters that share a name and differ in their tags, and whose values are maintained elsewhere. A counter
 * is unregistered as soon as an update omits its tags.
 */
final class TaggedCounterFamily {

    private record Series(FunctionCounter counter, AtomicLong total) {}

    private final MeterRegistry registry;
    private final String name;
    private final String description;
    private final LongBinaryOperator mergeFunction;
    private final Map<Tags, Series> series = new HashMap<>();

    /**
     * Creates an empty family.
     *
     * @param mergeFunction computes the value to report from the previous value and the new one
     */
    TaggedCounterFamily(MeterRegistry registry, String name, String description, LongBinaryOperator mergeFunction) {
        this.registry = registry;
        this.name = name;
        this.description = description;
        this.mergeFunction = mergeFunction;
    }

    synchronized void update(Map<Tags, Long> totals) {
        for (Iterator<Map.Entry<Tags, Series>> known = series.entrySet().iterator(); known.hasNext(); ) {
            Map.Entry<Tags, Series> entry = known.next();
            if (!totals.containsKey(entry.getKey())) {
                registry.remove(entry.getValue().counter);
                known.remove();
            }
        }
        totals.forEach((tags, total) ->
                series.computeIfAbsent(tags, this::register).total.accumulateAndGet(total, mergeFunction));
    }

    private Series register(Tags tags) {
        AtomicLong total = new AtomicLong();
        return new Series(
                FunctionCounter.builder(name, total, AtomicLong::doubleValue)
                        .description(description)
                        .tags(tags)
                        .register(registry),
                total);
    }
}
