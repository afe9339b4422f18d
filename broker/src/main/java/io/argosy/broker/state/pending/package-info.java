/**
 * Messages that are stored and in no queue yet, because their time has not come or their transaction is open. A ticket
 * names one: the log index of the entry that brought it, and its number in there (2).
 *
 * <p>From feature level 9 on, the bytes stay in that entry, and the state has one row for all its messages. A message
 * has a row of its own, with its bytes, if it came below that level, if its entry fits no such row (times that lie far
 * apart, or some messages that were stored before), or once KEEP has saved it from a trim. The log is never trimmed
 * beyond a message that waits in it (docs/adr/0026).
 *
 * <p>In {@code META}, whose other keys are names in ASCII; all numbers are big endian:
 *
 * <pre>
 * 1, ticket (8)                     the row of a message
 * 2, time (8), ticket (8)           empty: then the message is due, or its end may be forgotten
 * 2, time (8), first ticket (8), 0  the row of an entry again: then its next message is due, or it may be forgotten
 * 3                                 how many wait (8), their bytes (8)
 * 4, time (8), ticket (8)           empty: then the half message came
 * 4, time (8), first ticket (8), 0  the row of an entry with open transactions again: then it came
 * 5, log index (8)                  the row of an entry
 * 6, log index (8)                  empty: a message of that entry waits in the log
 * </pre>
 *
 * The row of a message ({@link io.argosy.broker.state.pending.WaitingMessage}):
 *
 * <pre>
 * field       offset  sizeBytes  meaning
 * version          0          1  1, or 2 with a user
 * state            1          1  0: waits for its time, 1: withdrawn, 2: half, 3: committed
 * time             2          8
 * topicId         10          4
 * queueId         14          4
 * tagHash         18          4
 * user            22      2 + n  version 2 only
 * message                        nothing once it has ended
 * </pre>
 *
 * The row of an entry ({@link io.argosy.broker.state.pending.HeldEntry}):
 *
 * <pre>
 * version          0          1  1
 * halves           1          1  1: half messages, 0: delayed ones
 * topicId          2          4
 * queueId          6          4
 * time            10          8  when half messages came; when the first delayed one is due
 * remembered      18          8  until when ends must be remembered; 0: there are none
 * size            26          4  bytes of all messages, as single ones
 * count           30          2  messages, unsigned
 * waiting         32          2  those that still wait in the log
 * userLength      34          2
 * fates           36      count  0: waits, 1: withdrawn, 2: committed, 3: delivered at its time, or has its own row
 * times               2 * count  delayed ones only: milliseconds after the time above
 * user                           of half messages
 * </pre>
 */
@NullMarked
package io.argosy.broker.state.pending;

import org.jspecify.annotations.NullMarked;
