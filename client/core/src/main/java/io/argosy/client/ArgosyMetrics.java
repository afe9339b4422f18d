package io.argosy.client;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.BaseUnits;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Reports the metrics of a client's producers and push consumers to Micrometer, including those created earlier:
 * {@code new ArgosyMetrics(client).bindTo(registry)}. Only this class needs {@code io.micrometer:micrometer-core},
 * which the application must provide. Thread-safe.
 * <ul>
 *   <li>{@code argosy.client.sends}: a timer, tagged with {@code topic} and {@code outcome}, from the send call until
 *       the message is stored or has failed. Atomic sends ({@link AtomicSend}) are not counted.
 *   <li>{@code argosy.client.buffered}: the bytes that producers have accepted and the cluster has not acknowledged.
 *   <li>{@code argosy.client.listener}: a timer of listener calls, tagged with {@code group}, {@code topic} and
 *       {@code outcome}.
 *   <li>{@code argosy.client.cached}: the messages that push consumers have received and not finished processing.
 * </ul>
 */
public final class ArgosyMetrics implements MeterBinder, AutoCloseable {

    /**
     * The maximum number of Micrometer timers for sends, and separately for listener calls. Each topic name gets its
     * own timers, even if the topic does not exist. Without a limit, topic names from external input could create any
     * number of timers.
     */
    static final int TIMERS_MAX = 1_000;

    /**
     * The value of the {@code topic} tag under which further topics are reported once {@code TIMERS_MAX} timers exist.
     * It is not a valid topic name, so it cannot collide with a real topic.
     */
    private static final String OTHER_TOPICS_TAG = "(other)";

    private final ArgosyClient client;
    private final Tags tags;
    /** The meters that were created in each Micrometer registry. Guarded by {@code this}. */
    private final List<Binding> bindings = new ArrayList<>();

    /** Creates the metrics of a client, without additional tags. */
    public ArgosyMetrics(ArgosyClient client) {
        this(client, Tags.empty());
    }

    /**
     * Creates the metrics of a client, with additional tags.
     *
     * @param tags the tags added to all meters, which distinguish clients that share a registry
     */
    public ArgosyMetrics(ArgosyClient client, Iterable<Tag> tags) {
        this.client = client;
        this.tags = Tags.of(tags);
    }

    /** Starts reporting to the registry. Binding the same registry again has no effect. */
    @Override
    public synchronized void bindTo(MeterRegistry registry) {
        if (bindings.stream().noneMatch(binding -> binding.registry.equals(registry))) {
            Binding binding = new Binding(registry);
            bindings.add(binding);
            client.observers().add(binding);
        }
    }

    /** Stops reporting and removes the meters. The client stays open. */
    @Override
    public synchronized void close() {
        for (Binding binding : bindings) {
            client.observers().remove(binding);
            binding.removeMeters();
        }
        bindings.clear();
    }

    private static String outcome(ArgosyException failure) {
        if (failure instanceof ArgosyException.Refused) {
            return "refused";
        }
        if (failure instanceof ArgosyException.Busy) {
            return "busy";
        }
        if (failure instanceof ArgosyException.NotReachable) {
            return "not_reachable";
        }
        if (failure instanceof ArgosyException.UnknownOutcome) {
            return "unknown_outcome";
        }
        if (failure instanceof ArgosyException.BufferFull) {
            return "buffer_full";
        }
        if (failure.retryable()) {
            return "client_error";
        }
        return failure instanceof ArgosyException.Closed ? "closed" : "interrupted";
    }

    /** The tag values that identify one Micrometer timer. For a timer that measures sends, {@code group} is empty. */
    private record Key(String group, String topic, String outcome) {}

    /** The gauges and timers that this client reports to one Micrometer registry. */
    private final class Binding implements MetricsObservers.Observer {
        private final MeterRegistry registry;
        private final List<Meter> gauges;
        private final Map<Key, Timer> sendTimers = new ConcurrentHashMap<>();
        private final Map<Key, Timer> listenerTimers = new ConcurrentHashMap<>();
        private final Function<Key, Timer> sendTimerFactory = this::sendTimer;
        private final Function<Key, Timer> listenerTimerFactory = this::listenerTimer;

        Binding(MeterRegistry registry) {
            this.registry = registry;
            this.gauges = List.of(
                    Gauge.builder("argosy.client.buffered", client, ArgosyClient::bufferedBytes)
                            .description("Accepted by producers and not yet acknowledged")
                            .baseUnit(BaseUnits.BYTES)
                            .tags(tags)
                            .register(registry),
                    Gauge.builder("argosy.client.cached", client, ArgosyClient::cachedMessages)
                            .description("Received by push consumers and not yet finished")
                            .baseUnit(BaseUnits.MESSAGES)
                            .tags(tags)
                            .register(registry));
        }

        @Override
        public void onSent(String topic, Optional<ArgosyException> failure, long nanos) {
            Key key = new Key("", topic, failure.map(ArgosyMetrics::outcome).orElse("stored"));
            getOrCreateTimer(sendTimers, key, sendTimerFactory).record(nanos, TimeUnit.NANOSECONDS);
        }

        @Override
        public void onConsumed(String group, String topic, boolean success, long nanos) {
            Key key = new Key(group, topic, success ? "success" : "failure");
            getOrCreateTimer(listenerTimers, key, listenerTimerFactory).record(nanos, TimeUnit.NANOSECONDS);
        }

        private Timer getOrCreateTimer(Map<Key, Timer> timers, Key key, Function<Key, Timer> create) {
            Timer known = timers.get(key);
            if (known != null) {
                return known;
            }
            return timers.computeIfAbsent(
                    timers.size() < TIMERS_MAX ? key : new Key(key.group, OTHER_TOPICS_TAG, key.outcome), create);
        }

        private Timer sendTimer(Key key) {
            return Timer.builder("argosy.client.sends")
                    .description("From the call until the message is stored or has failed")
                    .tags(tags.and("topic", key.topic, "outcome", key.outcome))
                    .register(registry);
        }

        private Timer listenerTimer(Key key) {
            return Timer.builder("argosy.client.listener")
                    .description("Calls of the listeners of push consumers")
                    .tags(tags.and("group", key.group, "topic", key.topic, "outcome", key.outcome))
                    .register(registry);
        }

        void removeMeters() {
            gauges.forEach(registry::remove);
            sendTimers.values().forEach(registry::remove);
            listenerTimers.values().forEach(registry::remove);
        }
    }
}
