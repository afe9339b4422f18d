/**
 * The chaos test for backup and restore (scenario S16). It kills leaders while the backup runs, deletes all data
 * directories, and restores the broker group to three random points in time. Clients and brokers share one clock. The
 * timestamp of a request's log entry therefore lies between the times at which the client saw the request begin and
 * succeed.
 */
@NullMarked
package io.argosy.chaos.restore;

import org.jspecify.annotations.NullMarked;
