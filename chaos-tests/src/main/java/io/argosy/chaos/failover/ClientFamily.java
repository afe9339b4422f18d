package io.argosy.chaos.failover;

/** The measured client libraries. */
public enum ClientFamily {
    ARGOSY("Argosy Java"),
    GRPC("RocketMQ gRPC"),
    REMOTING_5("RocketMQ remoting 5"),
    REMOTING_4("RocketMQ remoting 4"),
    KAFKA("Kafka Java");

    private final String title;

    ClientFamily(String title) {
        this.title = title;
    }

    public String title() {
        return title;
    }

    boolean isRemoting() {
        return this == REMOTING_4 || this == REMOTING_5;
    }
}
