/** The {@code argosy dlq} commands, which inspect dead-letter queues and redrive their messages. */
@NullMarked
package io.argosy.cli.dlq;

import org.jspecify.annotations.NullMarked;
