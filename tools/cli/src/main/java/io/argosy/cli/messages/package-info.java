/**
 * The commands that send, receive and search messages ({@code argosy produce}, {@code consume}, {@code tail},
 * {@code message}), and that manage delayed messages and transactions ({@code timer}, {@code txn}).
 */
@NullMarked
package io.argosy.cli.messages;

import org.jspecify.annotations.NullMarked;
