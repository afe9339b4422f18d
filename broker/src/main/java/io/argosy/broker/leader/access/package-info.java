/**
 * Access control for clients. {@link ClientAuthorizer} checks each request against this replica's copy of the cluster's
 * users and permissions, without contacting another server. {@link MissingPermissionTracker} and {@link AccessAuditor} record denied
 * requests for operators. Any thread may call these classes.
 */
@NullMarked
package io.argosy.broker.leader.access;

import org.jspecify.annotations.NullMarked;
