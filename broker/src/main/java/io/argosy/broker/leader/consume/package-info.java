/**
 * What consumers call: receive, acknowledge, ask for more time, pull, offsets; and long polling. Acknowledgements and
 * changes of visibility are answered when committed, hand-outs replicate after the answer, and no answer with messages
 * leaves before a quorum round that began after the request.
 *
 * <p>Threads: calls arrive on any thread and go to the loop; messages are looked up, read and encoded on the workers.
 * Knows nothing of connections, forwarding and registration.
 */
@NullMarked
package io.argosy.broker.leader.consume;

import org.jspecify.annotations.NullMarked;
