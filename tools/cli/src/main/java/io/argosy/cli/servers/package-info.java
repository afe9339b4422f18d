/**
 * The commands that run servers and test clusters on this machine ({@code argosy dev}, {@code broker}, {@code namesrv},
 * {@code console}, {@code chaos}, {@code sim}), and {@code argosy doctor}, which checks the machine.
 */
@NullMarked
package io.argosy.cli.servers;

import org.jspecify.annotations.NullMarked;
