package io.argosy.broker.api;

/** The reasons and alternatives that all protocols give when they reject a RocketMQ feature that Argosy lacks. */
public final class UnsupportedFeatures {

    public static final String LITE_TOPICS =
            "lite topics are not supported; use tags, or the message groups of a FIFO topic";

    private UnsupportedFeatures() {}
}
