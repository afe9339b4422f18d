/** The {@code argosy generate} commands, which print Prometheus alert rules and a Grafana dashboard. */
@NullMarked
package io.argosy.cli.monitoring;

import org.jspecify.annotations.NullMarked;
