/**
 * Hand-written codecs for the produce requests of {@code argosy/v1/bulk.proto}. They copy each batch only once, to or
 * from the network buffers.
 */
@NullMarked
package io.argosy.wire.bulk;

import org.jspecify.annotations.NullMarked;
