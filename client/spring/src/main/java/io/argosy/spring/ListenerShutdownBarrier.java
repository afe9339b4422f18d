package io.argosy.spring;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.SmartLifecycle;

/**
 * Delays the later shutdown phases until the listeners have stopped, so that no call fails because a bean that it uses
 * is closed. Spring itself waits neither beyond its phase timeout, nor for a stop that the application began.
 *
 * @param listeners a provider, because Spring would stop a bean that depends on the listeners before them
 */
record ListenerShutdownBarrier(ObjectProvider<ArgosyListeners> listeners) implements SmartLifecycle {

    @Override
    public void start() {}

    @Override
    public void stop() {
        listeners.getObject().stop();
    }

    @Override
    public boolean isRunning() {
        return listeners.getObject().isStopping();
    }

    @Override
    public int getPhase() {
        return ArgosyListeners.PHASE - 1;
    }
}
