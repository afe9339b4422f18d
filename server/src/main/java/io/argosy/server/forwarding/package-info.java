/** Calls that another broker group must answer: which one it is, and the way there and back. */
@NullMarked
package io.argosy.server.forwarding;

import org.jspecify.annotations.NullMarked;
