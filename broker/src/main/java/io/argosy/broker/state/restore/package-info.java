/**
 * The effects of a restore from a backup on the replicated state. Offsets and log indexes after the restore point are
 * used again for other messages, and the restored messages may be older than their retention period.
 * {@link io.argosy.broker.state.restore.RestoreApplier} applies the RESTORED command, which deals with both.
 */
@NullMarked
package io.argosy.broker.state.restore;

import org.jspecify.annotations.NullMarked;
