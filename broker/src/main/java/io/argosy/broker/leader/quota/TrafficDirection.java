package io.argosy.broker.leader.quota;

import io.argosy.wire.access.Quota;

/** The direction of message traffic, from the cluster's point of view. */
public enum TrafficDirection {
    IN(Quota.BYTES_IN, Quota.MESSAGES_IN),
    OUT(Quota.BYTES_OUT, Quota.MESSAGES_OUT);

    final Quota byteQuota;
    final Quota messageQuota;

    TrafficDirection(Quota byteQuota, Quota messageQuota) {
        this.byteQuota = byteQuota;
        this.messageQuota = messageQuota;
    }
}
