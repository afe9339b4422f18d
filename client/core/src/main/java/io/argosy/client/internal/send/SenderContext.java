package io.argosy.client.internal.send;

import io.argosy.client.internal.ClusterLink;
import io.argosy.client.internal.RequestHeaderSigner;

/**
 * The state that all senders of one producer share.
 *
 * @param firstQueue the queue to try first in each topic; if all producers began at 0, short-lived ones would overload
 *     it
 */
public record SenderContext(
        ClusterLink link,
        RequestHeaderSigner identity,
        SenderToProducerCallbacks owner,
        SendOptions options,
        InFlightLimiter departures,
        int firstQueue) {}
