/**
 * Connects commands to a cluster: the connection and login options, their defaults from environment variables and
 * profiles, and the base classes of commands that target one broker group or several.
 */
@NullMarked
package io.argosy.cli.connection;

import org.jspecify.annotations.NullMarked;
