/**
 * The configuration of a server process. Each {@link ConfigKey} is declared once, and {@link ConfigSources} resolves it
 * from a YAML file, the environment and flags.
 *
 * <p>In increasing precedence: default, file, environment ({@code ARGOSY_RAFT_HEARTBEAT}), flag
 * ({@code --raft.heartbeat=50ms}). All errors are reported together, each with its location, the allowed values and the
 * most similar known key. A server never starts with an invalid configuration. The package has no threads or mutable
 * state.
 */
@NullMarked
package io.argosy.server.config;

import org.jspecify.annotations.NullMarked;
