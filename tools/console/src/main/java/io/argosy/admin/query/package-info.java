/**
 * Read-only operations on a cluster. Each {@link Query} returns a typed {@link Report} that defines its JSON form.
 */
@NullMarked
package io.argosy.admin.query;

import org.jspecify.annotations.NullMarked;
