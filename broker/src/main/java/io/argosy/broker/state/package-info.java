/** The replicated floor as one object, put together from its folders. */
@NullMarked
package io.argosy.broker.state;

import org.jspecify.annotations.NullMarked;
