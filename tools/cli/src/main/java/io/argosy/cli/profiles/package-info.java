/** The {@code argosy profile} commands, and the profile that is written when a local cluster starts. */
@NullMarked
package io.argosy.cli.profiles;

import org.jspecify.annotations.NullMarked;
