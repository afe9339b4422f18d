/**
 * Filters of consumers: which messages one wants, by tag or by a condition in the SQL92 dialect of RocketMQ 5. Pure
 * functions on messages: the same expression and message give the same answer on every replica. Nothing of a filter is
 * stored.
 */
@NullMarked
package io.argosy.broker.state.filter;

import org.jspecify.annotations.NullMarked;
