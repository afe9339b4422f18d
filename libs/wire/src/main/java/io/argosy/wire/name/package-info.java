/**
 * The rules for topic and consumer group names, namespaces, message attributes, replica IDs and network addresses
 * (docs/internals/protocol.md, section 5). All classes are stateless or immutable.
 */
@NullMarked
package io.argosy.wire.name;

import org.jspecify.annotations.NullMarked;
