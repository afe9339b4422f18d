/**
 * The name server's client listener. It answers route, assignment, settings and heartbeat requests locally, and
 * forwards other requests to the responsible broker group.
 */
@NullMarked
package io.argosy.namesrv.rpc;

import org.jspecify.annotations.NullMarked;
