package io.argosy.broker.protocol.remoting;

import io.argosy.broker.api.ConsumerLocks;
import io.argosy.broker.api.DeadLetterCopies;
import io.argosy.broker.api.GroupMembers;
import io.argosy.broker.api.Offsets;
import io.argosy.broker.api.Publisher;
import io.argosy.broker.api.QueueReads;
import io.argosy.broker.api.TopicCreator;

/** The interfaces of the broker API that remoting handlers call. An implementation must work on followers, too. */
public interface BrokerApi
        extends Publisher, QueueReads, Offsets, GroupMembers, ConsumerLocks, TopicCreator, DeadLetterCopies {

    /** The queue ID in the result of a send if the leader is too old to report it. */
    int UNKNOWN_QUEUE = -1;
}
