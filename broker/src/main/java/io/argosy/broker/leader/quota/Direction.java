package io.argosy.broker.leader.quota;

import io.argosy.wire.access.Quota;

/** Where messages go, as the cluster sees it. */
public enum Direction {
    IN(Quota.BYTES_IN, Quota.MESSAGES_IN),
    OUT(Quota.BYTES_OUT, Quota.MESSAGES_OUT);

    final Quota bytes;
    final Quota messages;

    Direction(Quota bytes, Quota messages) {
        this.bytes = bytes;
        this.messages = messages;
    }
}
