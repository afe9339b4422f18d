package io.argosy.server.process;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops started components in reverse order, including when startup fails partway. A failure to stop one component is
 * logged and does not prevent the others from stopping. Only {@link #close} is thread-safe.
 */
public final class ComponentLifecycle implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(ComponentLifecycle.class);

    private final Deque<Component> parts = new ArrayDeque<>();

    /** Runs a startup function, and stops the components it has already started if it throws. */
    public static <T> T start(Function<ComponentLifecycle, T> whole) {
        ComponentLifecycle lifecycle = new ComponentLifecycle();
        try {
            return whole.apply(lifecycle);
        } catch (RuntimeException | Error e) {
            lifecycle.close();
            throw e;
        }
    }

    /** Registers a started component and returns it. */
    public <T extends AutoCloseable> T add(String name, T part) {
        onStop(name, part);
        return part;
    }

    /** Registers a stop action, which runs before those registered earlier. */
    public synchronized void onStop(String name, AutoCloseable stop) {
        parts.push(new Component(name, stop));
    }

    /** Stops all registered components. A second call does nothing. */
    @Override
    public synchronized void close() {
        while (!parts.isEmpty()) {
            Component part = parts.pop();
            try {
                part.stop().close();
            } catch (Exception e) {
                log.warn("could not stop part={}", part.name(), e);
            }
        }
    }

    private record Component(String name, AutoCloseable stop) {}
}
