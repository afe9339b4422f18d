package io.argosy.chaos.failover;

import io.argosy.chaos.failover.ClientAdapter.Ordering;
import java.util.Locale;

/** The measured combinations of client library and settings, in the order of the published table. */
public enum MeasuredClient {
    ARGOSY(ClientFamily.ARGOSY, false, Variant.DEFAULT),
    ARGOSY_ORDERED(ClientFamily.ARGOSY, true, Variant.DEFAULT),
    GRPC(ClientFamily.GRPC, false, Variant.DEFAULT),
    GRPC_ORDERED(ClientFamily.GRPC, true, Variant.DEFAULT),
    REMOTING_5(ClientFamily.REMOTING_5, false, Variant.DEFAULT),
    REMOTING_5_ORDERED(ClientFamily.REMOTING_5, true, Variant.DEFAULT),
    REMOTING_5_TUNED(ClientFamily.REMOTING_5, false, Variant.TUNED),
    REMOTING_5_ORDERED_TUNED(ClientFamily.REMOTING_5, true, Variant.TUNED),
    REMOTING_4(ClientFamily.REMOTING_4, false, Variant.DEFAULT),
    REMOTING_4_ORDERED(ClientFamily.REMOTING_4, true, Variant.DEFAULT),
    REMOTING_4_ORDERED_TUNED(ClientFamily.REMOTING_4, true, Variant.TUNED),
    KAFKA(ClientFamily.KAFKA, true, Variant.DEFAULT),
    KAFKA_TUNED(ClientFamily.KAFKA, true, Variant.TUNED),
    KAFKA_SHARE(ClientFamily.KAFKA, false, Variant.DEFAULT),
    ARGOSY_SLOW(ClientFamily.ARGOSY, true, Variant.SLOW_LISTENER),
    GRPC_SLOW(ClientFamily.GRPC, true, Variant.SLOW_LISTENER),
    REMOTING_5_SLOW(ClientFamily.REMOTING_5, true, Variant.SLOW_LISTENER);

    private enum Variant {
        DEFAULT,
        TUNED,
        SLOW_LISTENER
    }

    private final ClientFamily family;
    private final boolean ordered;
    private final Variant variant;

    MeasuredClient(ClientFamily family, boolean ordered, Variant variant) {
        this.family = family;
        this.ordered = ordered;
        this.variant = variant;
    }

    public ClientFamily family() {
        return family;
    }

    public boolean isOrdered() {
        return ordered;
    }

    public boolean isTuned() {
        return variant == Variant.TUNED;
    }

    /** A slow listener holds messages during every failure. It is checked for loss and order, but not timed. */
    boolean isSlow() {
        return variant == Variant.SLOW_LISTENER;
    }

    Ordering ordering() {
        if (!ordered) {
            return Ordering.NONE;
        }
        return family == ClientFamily.ARGOSY || family == ClientFamily.GRPC ? Ordering.MESSAGE_GROUP : Ordering.QUEUE;
    }

    String topic() {
        return name().toLowerCase(Locale.ROOT);
    }

    boolean runsOn(String system) {
        return switch (system) {
            case ScriptedCluster.KAFKA -> family == ClientFamily.KAFKA;
            case ScriptedCluster.ROCKETMQ ->
                !isSlow() && (family == ClientFamily.GRPC || family == ClientFamily.REMOTING_5);
            default -> true;
        };
    }
}
