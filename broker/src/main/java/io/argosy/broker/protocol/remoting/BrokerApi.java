package io.argosy.broker.protocol.remoting;

import io.argosy.broker.api.ConsumerOffsetApi;
import io.argosy.broker.api.DeadLetterWriteApi;
import io.argosy.broker.api.GroupMembershipApi;
import io.argosy.broker.api.Publisher;
import io.argosy.broker.api.PullByOffsetApi;
import io.argosy.broker.api.QueueLockApi;
import io.argosy.broker.api.TopicCreator;

/** The interfaces of the broker API that remoting handlers call. An implementation must work on followers, too. */
public interface BrokerApi
        extends Publisher,
                PullByOffsetApi,
                ConsumerOffsetApi,
                GroupMembershipApi,
                QueueLockApi,
                TopicCreator,
                DeadLetterWriteApi {

    /** The queue ID in a send result if the leader runs an older version that does not report the queue. */
    int UNKNOWN_QUEUE = -1;
}
