/** The command that collects a cluster's diagnostic data into one file. */
@NullMarked
package io.argosy.cli.support;

import org.jspecify.annotations.NullMarked;
