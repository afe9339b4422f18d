package io.argosy.broker.state.queue;

/** The offsets [from, to) of a queue. */
public record OffsetInterval(long from, long to) {}
