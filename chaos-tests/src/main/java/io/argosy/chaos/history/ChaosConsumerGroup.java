package io.argosy.chaos.history;

/** The consumer groups of a chaos run, each with its topic and consumer behavior. */
public enum ChaosConsumerGroup {
    /** Simple consumers of the Argosy client, which deliberately leave some messages unacknowledged. */
    SIMPLE("chaos-simple", ChaosTopic.MAIN),
    /** Argosy push consumers whose listeners occasionally fail. */
    PUSHED("chaos-pushed", ChaosTopic.MAIN),
    /** Pull consumers that divide the topic's queues among themselves and commit their offsets. */
    SHARED("chaos-shared", ChaosTopic.MAIN),
    /** Push consumers of the RocketMQ gRPC client. */
    OFFICIAL("chaos-official", ChaosTopic.MAIN),
    ORDERED("chaos-ordered", ChaosTopic.SEQUENCES),
    OFFICIAL_ORDERED("chaos-official-ordered", ChaosTopic.SEQUENCES),
    /** Consumers that use the SimpleConsumer (explicit receive and acknowledge calls) of the RocketMQ gRPC client. */
    OFFICIAL_SIMPLE("chaos-official-simple", ChaosTopic.SEQUENCES),
    /** A push consumer of the RocketMQ Node.js client. */
    NODE_ORDERED("chaos-node-ordered", ChaosTopic.SEQUENCES),
    /** A simple consumer of the RocketMQ Node.js client. */
    NODE_SIMPLE("chaos-node-simple", ChaosTopic.SEQUENCES),
    /** Push consumers that nack every message. */
    REFUSING("chaos-refusing", ChaosTopic.FAILING),
    /** A single pull consumer that seeks back and forth, and so may skip messages. */
    SEEKING("chaos-seeking", ChaosTopic.MAIN),
    /**
     * Consumers that acknowledge each message and send a copy to the {@link #RESULTS_TOPIC} topic in one atomic step. The
     * checker reads that topic to learn which messages these consumers processed.
     */
    PROCESSING("chaos-processing", ChaosTopic.FAILING),
    /** Consumers that hang or crash on a message group's first message, run by {@code PoisonMessageFaults}. */
    STUCK("chaos-stuck-workers", ChaosTopic.STUCK);

    /** The topic to which the {@link #PROCESSING} consumer group sends a copy of each message that it processes. */
    public static final String RESULTS_TOPIC = "chaos-results";

    /** The maximum delivery attempts of {@link #REFUSING} and {@link #STUCK}, which fail on purpose. */
    public static final int REDUCED_DELIVERY_ATTEMPTS = 2;

    private static final int DEFAULT_ATTEMPTS = 17;

    private final String groupName;
    private final ChaosTopic topic;

    ChaosConsumerGroup(String groupName, ChaosTopic topic) {
        this.groupName = groupName;
        this.topic = topic;
    }

    public String groupName() {
        return groupName;
    }

    public ChaosTopic topic() {
        return topic;
    }

    /** Returns the number of delivery attempts after which a message moves to the dead-letter queue. */
    int deliveryAttemptsMax() {
        return this == REFUSING || this == STUCK ? REDUCED_DELIVERY_ATTEMPTS : DEFAULT_ATTEMPTS;
    }

    /** Returns whether this consumer group may receive messages of the given kind. */
    boolean mayReceive(ChaosMessageKind kind) {
        return topic == kind.topic() && kind != ChaosMessageKind.PASSING;
    }

    /** Returns whether this group's deliveries are known only at the end of the run, from its output topic. */
    boolean isVerifiedFromOutputTopic() {
        return this == PROCESSING;
    }

    /** Returns whether this consumer group must receive every message of the given kind. */
    boolean mustReceive(ChaosMessageKind kind) {
        return mayReceive(kind) && this != SEEKING;
    }
}
