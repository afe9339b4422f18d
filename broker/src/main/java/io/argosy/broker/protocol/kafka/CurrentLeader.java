package io.argosy.broker.protocol.kafka;

/** Names the leader in a response with {@link KafkaError#NOT_LEADER_OR_FOLLOWER}. */
record CurrentLeader(int leaderId, int leaderEpoch) {}
