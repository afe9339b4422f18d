/**
 * The commands for users, permissions and clients: {@code argosy user}, {@code acl}, {@code namespace}, {@code client}
 * and {@code audit}, and the security subcommands of {@code argosy cluster}.
 */
@NullMarked
package io.argosy.cli.users;

import org.jspecify.annotations.NullMarked;
