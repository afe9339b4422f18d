/**
 * The rules that derive health issues from the state of replicas and consumer groups.
 */
@NullMarked
package io.argosy.admin.health;

import org.jspecify.annotations.NullMarked;
