/**
 * Fault tests with real processes. They start clusters with {@code scripts/cluster.sh}, run RocketMQ and Argosy clients
 * against them, inject faults, and count acknowledged, received and lost messages.
 */
@NullMarked
package io.argosy.chaos;

import org.jspecify.annotations.NullMarked;
