/**
 * The import of topics from RocketMQ (docs/adr/0148). It needs feature level 23.
 *
 * <pre>
 * state      command                       next state
 * empty      IMPORT: begin                 importing
 * importing  IMPORT: start at; RELEASE     importing
 * importing  IMPORT: open                  open, and never importing again
 * </pre>
 *
 * <p>The state is in the topic's row. A record of the migration tool is stored under "import:", the topic ID (4 bytes) and its key (UTF-8),
 * in the layout that it has in a command.
 */
@NullMarked
package io.argosy.broker.state.migration;

import org.jspecify.annotations.NullMarked;
