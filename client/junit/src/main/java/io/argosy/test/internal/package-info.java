/** Not a public API. These classes are public only because SLF4J or Spring instantiates them. */
@NullMarked
package io.argosy.test.internal;

import org.jspecify.annotations.NullMarked;
