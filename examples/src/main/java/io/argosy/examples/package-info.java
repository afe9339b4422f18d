/** One small program per messaging pattern. Each is self-contained, so copy the one that you need. */
@org.jspecify.annotations.NullMarked
package io.argosy.examples;
