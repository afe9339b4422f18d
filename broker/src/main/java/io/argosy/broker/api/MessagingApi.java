package io.argosy.broker.api;

/** The interfaces of the broker API that only the leader serves. */
public record MessagingApi(
        Publisher publisher,
        BatchPublisher batchPublisher,
        RecordBatchPublisher recordBatchPublisher,
        AtomicPublisher atomicPublisher,
        DelayedRecallApi delayedMessages,
        EndTransactionApi transactions,
        ReceiveAndAckApi receiveAndAck,
        PullByOffsetApi pulls,
        RecordReader recordReader,
        ConsumerOffsetApi offsets,
        QueueAssignmentApi assignments,
        GroupMembershipApi members,
        GroupCoordinatorApi groups,
        ShareGroupApi shareGroups,
        ShareSessionApi shareSessions,
        ProducerTransactionApi producerTransactions,
        QueueLockApi queueLocks,
        TopicCreator topicCreator,
        DeadLetterWriteApi deadLetters) {}
