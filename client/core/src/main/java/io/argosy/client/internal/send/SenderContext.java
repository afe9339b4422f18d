package io.argosy.client.internal.send;

import io.argosy.client.internal.ClusterLink;
import io.argosy.client.internal.RequestHeaderSigner;

/**
 * The state that is shared by the components that build and send one producer's requests.
 *
 * @param firstQueueSeed the index of the queue to try first in each topic; if all producers began at 0, short-lived
 *     producers would overload queue 0
 */
public record SenderContext(
        ClusterLink link,
        RequestHeaderSigner signer,
        SenderToProducerCallbacks producerCallbacks,
        SendOptions options,
        InFlightLimiter limiter,
        int firstQueueSeed) {}
