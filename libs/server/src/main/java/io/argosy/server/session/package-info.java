/**
 * Client sessions, shared by brokers and name servers. {@link TelemetryStreamHandler} serves the clients' Telemetry streams,
 * {@link ClientSettingsNegotiator} negotiates their settings, and {@link ClientSessionAuthorizer} authorizes them. The code runs on network
 * threads and must not block.
 */
@NullMarked
package io.argosy.server.session;

import org.jspecify.annotations.NullMarked;
