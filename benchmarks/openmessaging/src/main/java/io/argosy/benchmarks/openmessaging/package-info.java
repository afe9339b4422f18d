/**
 * The OpenMessaging Benchmark driver for Argosy, based on the Argosy Java client. Each benchmark producer or consumer
 * maps to one Argosy producer or consumer, unless the settings enable shared producers. Producers and consumers share a
 * configurable number of connections.
 *
 * <p>The benchmark calls the driver on one thread and the producers on several threads. Send callbacks run on network
 * threads, and message callbacks on the consumers' threads.
 */
@NullMarked
package io.argosy.benchmarks.openmessaging;

import org.jspecify.annotations.NullMarked;
