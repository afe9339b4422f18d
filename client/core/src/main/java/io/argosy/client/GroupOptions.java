package io.argosy.client;

import static io.argosy.client.ArgumentChecks.requireNonNegative;

import io.argosy.proto.v1.ConfigureGroupRequest;
import java.time.Duration;

/**
 * The settings to apply to a consumer group, for example {@code new GroupOptions().attempts(5)}. An option that is not
 * set takes the cluster's default in a new consumer group, and keeps its value in an existing one. Immutable: each
 * method returns a copy.
 */
public final class GroupOptions {

    /** The behavior of a consumer group when all its deliveries from a topic have failed for 30 seconds. */
    public enum IfAllFail {
        /**
         * The cluster's default policy. Delivery backs off as with {@link #WAIT}, unless the consumer group has set its
         * own maximum number of {@link GroupOptions#attempts delivery attempts}.
         */
        DEFAULT,
        /**
         * Delivery backs off: the broker delivers only one message every 10 seconds until a consumer processes one
         * successfully. Meanwhile no message moves to the dead-letter queue.
         */
        WAIT,
        /** @deprecated Use {@link #CONTINUE}. */
        @Deprecated
        GO_ON,
        /**
         * Delivery does not back off. The broker keeps delivering messages and counting their failed attempts as usual.
         */
        CONTINUE
    }

    /** The action that a consumer group takes on an expired message. */
    public enum IfExpired {
        /** Moves the message to the dead-letter queue, with the cause {@code ttl-expired}. This is the default. */
        DEAD_LETTER,
        /** Skips the message, and only counts it. */
        DISCARD
    }

    private final ConfigureGroupRequest request;

    /** Creates options in which nothing is set. */
    public GroupOptions() {
        this(ConfigureGroupRequest.newBuilder());
    }

    private GroupOptions(ConfigureGroupRequest.Builder request) {
        this.request = request.build();
    }

    /**
     * Sets the maximum number of delivery attempts before a message moves to the dead-letter queue.
     *
     * @param count at most 1000; 0 restores the default of 17
     */
    public GroupOptions attempts(int count) {
        return new GroupOptions(request.toBuilder()
                .setAttempts(ArgumentChecks.requireInRange(count, 0, Integer.MAX_VALUE, "attempts")));
    }

    /**
     * Sets the retry delay after each failed delivery attempt. The last delay applies to all further attempts. An empty
     * list restores the default.
     */
    public GroupOptions delays(Duration... delays) {
        ConfigureGroupRequest.Delays.Builder all = ConfigureGroupRequest.Delays.newBuilder();
        for (Duration delay : delays) {
            all.addMillis(requireNonNegative(delay, "a delay").toMillis());
        }
        return new GroupOptions(request.toBuilder().setDelays(all));
    }

    /**
     * Sets whether the consumer group starts at the end of a topic that it has never read. By default, it starts at the
     * oldest message.
     */
    public GroupOptions startsAtEnd(boolean atEnd) {
        return new GroupOptions(request.toBuilder().setStartsAtEnd(atEnd));
    }

    /**
     * Sets how long the broker remembers the filter of a disconnected consumer. During this time, the broker keeps
     * messages that match no other member's filter, in case the consumer returns. This matters only if the members of a
     * consumer group use different filters. The maximum is 7 days. Zero restores the default of one day.
     */
    public GroupOptions keepFilters(Duration time) {
        return new GroupOptions(request.toBuilder()
                .setKeepFiltersMillis(requireNonNegative(time, "keepFilters").toMillis()));
    }

    /**
     * Sets whether the broker slows down delivery while the consumer group fails to process every message, for example
     * because the consumers' database is down.
     */
    public GroupOptions ifAllFail(IfAllFail policy) {
        String name = switch (policy) {
            case DEFAULT -> "UNSPECIFIED";
            case WAIT -> "WAIT";
            case CONTINUE, GO_ON -> "GO_ON";
        };
        return new GroupOptions(
                request.toBuilder().setIfAllFail(io.argosy.proto.v1.IfAllFail.valueOf("IF_ALL_FAIL_" + name)));
    }

    /**
     * Sets how long a push consumer may take to acknowledge a delivered message before the broker redelivers it.
     * Applies only to clients that do not renew their message leases, such as RocketMQ's gRPC clients, and not to
     * {@link PushConsumer}.
     *
     * @param timeout 30 seconds to 3 hours; zero restores the default of 15 minutes, or 3 hours for FIFO topics
     */
    public GroupOptions ackTimeout(Duration timeout) {
        return new GroupOptions(request.toBuilder()
                .setAckTimeoutMillis(requireNonNegative(timeout, "ackTimeout").toMillis()));
    }

    /**
     * Sets the percentage of receives from a priority topic that take the most urgent messages. The other receives start
     * at each level in turn, so that low levels are not starved.
     *
     * @param percent 0 to 100; the default is 100
     */
    public GroupOptions priorityFactor(int percent) {
        return new GroupOptions(request.toBuilder()
                .setPriorityFactor(ArgumentChecks.requireInRange(percent, 0, 100, "priorityFactor")));
    }

    /** Sets what happens to a message whose time to live has ended. */
    public GroupOptions ifExpired(IfExpired action) {
        return new GroupOptions(
                request.toBuilder().setIfExpired(io.argosy.proto.v1.IfExpired.valueOf("IF_EXPIRED_" + action.name())));
    }

    /** Pauses delivery to the consumer group for the given time. Its consumers stay connected. */
    public GroupOptions pause(Duration time, String reason) {
        return new GroupOptions(request.toBuilder()
                .setPauseMillis(ArgumentChecks.requirePositive(time, "a pause").toMillis())
                .setPauseReason(reason));
    }

    /** Resumes delivery to a paused consumer group. */
    public GroupOptions resume() {
        return new GroupOptions(request.toBuilder().setPauseMillis(0).clearPauseReason());
    }

    ConfigureGroupRequest toConfigureRequest(String group) {
        return request.toBuilder().setName(group).build();
    }
}
