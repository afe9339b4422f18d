/**
 * Messages that get their place in a queue because something ended: a wait, a transaction, the last attempt of a
 * consumer group. The end and the messages are one entry of the log.
 */
@NullMarked
package io.argosy.broker.state.release;

import org.jspecify.annotations.NullMarked;
