/**
 * The backup archive of a broker group: immutable objects in a directory or bucket, which a numbered journal commits.
 * {@link io.argosy.archive.Archive} is the entry point. docs/internals/backup-format.md specifies the object names,
 * the byte layouts and the journal protocol.
 *
 * <p>A timeline passes through these states:
 *
 * <pre>
 * absent --begin or fork--> open --seal--> sealed --deleteExpiredTimelines--> expired
 * </pre>
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>No object is overwritten. An object is part of the backup only after a journal record lists it.
 *   <li>The chunks of a timeline hold every entry after its start, in order, except for the recorded gaps.
 *   <li>Every listed checkpoint has all the chunks that it needs.
 *   <li>History files are the exception to the first rule: all timelines share them, and no record lists them. The writer
 *       uploads a file before it commits a chunk or checkpoint that needs it.
 *   <li>Every read checks the object's name, size and checksums. A failed check throws an exception with the name.
 * </ul>
 *
 * <p>The package knows neither Raft nor the broker's commands. It starts no thread and reads no clock, so a simulator
 * can drive it. Methods block on the store, and a call that fails with an {@code IOException} may be repeated.
 */
@NullMarked
package io.argosy.archive;

import org.jspecify.annotations.NullMarked;
