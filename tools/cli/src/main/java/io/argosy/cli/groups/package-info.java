/** The {@code argosy group} commands, which show and change consumer groups' settings, offsets and lag. */
@NullMarked
package io.argosy.cli.groups;

import org.jspecify.annotations.NullMarked;
