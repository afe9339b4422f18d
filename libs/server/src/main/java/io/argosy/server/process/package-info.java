/**
 * The startup and shutdown code that the main methods of all servers share: configuration loading, exit codes and the
 * shutdown hook. {@link ServerLauncher} is the entry point. The package does not depend on the servers it starts.
 */
@NullMarked
package io.argosy.server.process;

import org.jspecify.annotations.NullMarked;
