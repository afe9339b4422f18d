/** The {@code argosy topic} commands, which create, inspect, change, delete and restore topics. */
@NullMarked
package io.argosy.cli.topics;

import org.jspecify.annotations.NullMarked;
