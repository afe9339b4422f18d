/**
 * Reads secrets, keys and certificates from text files in the encodings that editors and shells produce. The package
 * depends on no other package.
 */
@NullMarked
package io.argosy.wire.text;

import org.jspecify.annotations.NullMarked;
