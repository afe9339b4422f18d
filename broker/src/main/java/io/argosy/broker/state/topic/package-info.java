/**
 * Topics and their queues.
 */
@NullMarked
package io.argosy.broker.state.topic;

import org.jspecify.annotations.NullMarked;
