/**
 * The programs behind {@code scripts/test.sh} and {@code scripts/verify.sh}. They use only the JDK, because the scripts
 * compile them before Maven has run.
 */
@NullMarked
package io.argosy.build;

import org.jspecify.annotations.NullMarked;
