/**
 * Tracks the clients of the broker group: their liveness, subscriptions and descriptions. Each replica records its own
 * clients in a {@link ClientRegistry} and reports them to the leader. This is soft state that is never written to the
 * log, and any thread may use it.
 *
 * <p>A client is alive from its first request. It is gone once it closes, is inactive for two minutes, or is inactive
 * for 12 s after its last connection has ended. A later request makes it alive again.
 */
@NullMarked
package io.argosy.broker.leader.session;

import org.jspecify.annotations.NullMarked;
