/**
 * Chaos scenario S16: leaders are killed while the backup runs, all data directories are deleted, and the broker group
 * is restored to three random times. Clients and brokers share one clock, so the times at which a request began and
 * succeeded bound the time of its log entry.
 */
@NullMarked
package io.argosy.chaos.restore;

import org.jspecify.annotations.NullMarked;
