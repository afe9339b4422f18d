/**
 * The protocol handlers, one package per protocol. A handler decodes a request, calls {@code io.argosy.broker.api} or
 * an admin operation, and encodes the result. Handlers contain no messaging rules.
 */
@NullMarked
package io.argosy.broker.protocol;

import org.jspecify.annotations.NullMarked;
