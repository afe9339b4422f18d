/** The commands that generate certificate and secret files: {@code argosy tls} and {@code argosy cluster secret}. */
@NullMarked
package io.argosy.cli.secrets;

import org.jspecify.annotations.NullMarked;
