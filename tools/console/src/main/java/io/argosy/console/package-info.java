/**
 * The web console. It reads the cluster through the queries of the admin library, so a page shows the same values as
 * the CLI. A button applies the same change as the CLI command that its dialog shows.
 */
@NullMarked
package io.argosy.console;

import org.jspecify.annotations.NullMarked;
