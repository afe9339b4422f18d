/** The {@code argosy backup} commands, which manage the continuous backup of broker groups. */
@NullMarked
package io.argosy.cli.backup;

import org.jspecify.annotations.NullMarked;
