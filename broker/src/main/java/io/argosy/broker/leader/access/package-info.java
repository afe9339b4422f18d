/**
 * Which client may do what, by the users and rights that the cluster shares. Judged here for each call, from the table
 * as this replica has it: no other server is asked.
 */
@NullMarked
package io.argosy.broker.leader.access;

import org.jspecify.annotations.NullMarked;
