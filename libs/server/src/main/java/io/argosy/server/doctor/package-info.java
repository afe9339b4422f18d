/**
 * Checks whether a machine is suitable for a server: kernel, limits, memory, clock, network and disk. The checks read
 * {@code /proc} and {@code /sys}, change no settings and open no connections. A value that the system does not report
 * is shown as unknown, never as a problem.
 */
@NullMarked
package io.argosy.server.doctor;

import org.jspecify.annotations.NullMarked;
