/**
 * Adjusts the replicated state after a restore from a backup, which raises two problems. Offsets and log indexes after
 * the restore point are used again for other messages. Also, the restored messages may be older than their retention
 * period. {@link io.argosy.broker.state.restore.RestoreApplier} handles both when it applies the RESTORED command.
 */
@NullMarked
package io.argosy.broker.state.restore;

import org.jspecify.annotations.NullMarked;
