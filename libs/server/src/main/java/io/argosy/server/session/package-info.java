/**
 * Client sessions, shared by brokers and name servers. {@link TelemetryStreams} serves the clients' Telemetry streams,
 * {@link SettingsAnswer} negotiates their settings, and {@link SessionGate} authorizes them. The code runs on network
 * threads and must not block.
 */
@NullMarked
package io.argosy.server.session;

import org.jspecify.annotations.NullMarked;
