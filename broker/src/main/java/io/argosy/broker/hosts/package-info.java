/**
 * Identity and automatic membership for a broker group that is configured with {@code hosts} (ADR 48). Like the root
 * package, this package assembles the process.
 */
@NullMarked
package io.argosy.broker.hosts;

import org.jspecify.annotations.NullMarked;
