/**
 * Building blocks for all commands: the base class of parent commands, {@code --yes}, duration parsing and a shutdown
 * hook.
 */
@NullMarked
package io.argosy.cli.basics;

import org.jspecify.annotations.NullMarked;
