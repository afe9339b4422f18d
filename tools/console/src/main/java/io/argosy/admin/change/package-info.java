/**
 * The operations that change a cluster and that both the CLI and the console offer. Each {@code ClusterChange} is a record of
 * its parameters, and returns a {@code ChangeResult} with the JSON fields and the text for the operator.
 */
@NullMarked
package io.argosy.admin.change;

import org.jspecify.annotations.NullMarked;
