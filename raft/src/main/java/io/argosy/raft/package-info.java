/**
 * The API of the Raft module, which provides consensus over opaque entries. A server calls
 * {@link io.argosy.raft.RaftNode} and implements {@link io.argosy.raft.StateMachine}. The module knows nothing about
 * topics, messages or RocksDB.
 *
 * <p>References such as R14 are to the rules in docs/internals/raft-rules.md, and references such as D2 are to
 * docs/internals/decisions.md.
 */
@NullMarked
package io.argosy.raft;

import org.jspecify.annotations.NullMarked;
