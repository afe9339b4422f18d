/**
 * Consumer filters, which select messages by tag or by an expression in RocketMQ 5's SQL92 dialect.
 * {@link io.argosy.broker.state.filter.MessageFilter} is the entry point. Filters are pure functions, so an expression and a
 * message give the same result on every replica and thread. This package stores nothing.
 */
@NullMarked
package io.argosy.broker.state.filter;

import org.jspecify.annotations.NullMarked;
