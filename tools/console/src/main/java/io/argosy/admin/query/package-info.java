/**
 * Read-only operations on a cluster. Each {@link ClusterQuery} returns a typed {@link QueryResult} that defines its JSON form.
 */
@NullMarked
package io.argosy.admin.query;

import org.jspecify.annotations.NullMarked;
