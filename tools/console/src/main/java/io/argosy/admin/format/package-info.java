/**
 * JSON documents, table columns, durations and times, in the form that the CLI and the console both show.
 */
@NullMarked
package io.argosy.admin.format;

import org.jspecify.annotations.NullMarked;
