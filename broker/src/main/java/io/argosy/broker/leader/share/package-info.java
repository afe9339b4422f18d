/** Consumers that read queues by offset share the queues of a topic. */
@NullMarked
package io.argosy.broker.leader.share;

import org.jspecify.annotations.NullMarked;
