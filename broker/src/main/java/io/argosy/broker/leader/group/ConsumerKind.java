package io.argosy.broker.leader.group;

/** The way in which a consumer reads a topic and stores its progress. */
public enum ConsumerKind {
    /** Uses Kafka's protocol, as a member of its consumer group or only to commit offsets. */
    KAFKA,
    /** Pulls and commits offsets through RocketMQ's remoting protocol. Includes broadcast consumers. */
    REMOTING,
    /** Pulls and commits offsets through gRPC. */
    PULL,
    /** Leases and acknowledges single messages, as push, simple and share consumers do. */
    LEASE
}
