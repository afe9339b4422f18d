/**
 * Reads the Raft log, which is also the message log. {@link io.argosy.broker.log.MessageLog} is the only class of the
 * broker that reads entries from Raft. Every layer may use it, so this package depends on no other broker package.
 *
 * <p>The subpackage {@code search} finds messages by ID, key or time. It reads the log through {@code MessageLog} and
 * depends on the replicated state.
 */
@NullMarked
package io.argosy.broker.log;

import org.jspecify.annotations.NullMarked;
