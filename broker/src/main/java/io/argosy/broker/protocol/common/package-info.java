/** The services that the broker gives to every client protocol, and the classes that the protocols share (ADR 44). */
@NullMarked
package io.argosy.broker.protocol.common;

import org.jspecify.annotations.NullMarked;
