/**
 * Prints command results as text tables, JSON or YAML, adapted to whether the output is a terminal, a file or a pipe.
 */
@NullMarked
package io.argosy.cli.output;

import org.jspecify.annotations.NullMarked;
