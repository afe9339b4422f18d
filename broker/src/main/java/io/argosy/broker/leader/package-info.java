/** The leading floor as one object, put together from its folders, and the calls of clients that it answers. */
@NullMarked
package io.argosy.broker.leader;

import org.jspecify.annotations.NullMarked;
