package io.argosy.client;

import io.argosy.proto.v1.DescribeGroupResponse;
import io.argosy.proto.v1.GroupSettingsInfo;
import io.argosy.proto.v1.IfAllFail;
import io.argosy.proto.v1.IfExpired;
import io.argosy.wire.protocol.LeaseRenewalTerms;
import io.argosy.wire.protocol.SettingDefaults;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The state of a consumer group, combined over all broker groups that know it.
 *
 * @param queues the offsets and lag in each queue that the consumer group has read from
 * @param consumers the client IDs of the consumers that are connected or have messages in flight
 */
public record GroupDescription(String name, Settings settings, List<Progress> queues, List<String> consumers) {

    public GroupDescription {
        queues = List.copyOf(queues);
        consumers = List.copyOf(consumers);
    }

    /**
     * The effective settings, including defaults. {@link GroupOptions} explains each setting.
     *
     * @param pausedUntil the end of the current pause, or empty if the consumer group is not paused
     * @param fifoAckTimeout the acknowledgement timeout for FIFO topics; it equals {@code ackTimeout} if the consumer
     *     group has a timeout of its own
     */
    public record Settings(
            int attempts,
            List<Duration> delays,
            boolean startsAtEnd,
            Duration keepFilters,
            boolean waitsIfAllFail,
            Optional<Instant> pausedUntil,
            String pauseReason,
            Duration ackTimeout,
            Duration fifoAckTimeout,
            int priorityFactor,
            GroupOptions.IfExpired ifExpired) {

        public Settings {
            delays = List.copyOf(delays);
        }

        /** Creates consumer group settings with the default priority factor and action for expired messages. */
        public Settings(
                int attempts,
                List<Duration> delays,
                boolean startsAtEnd,
                Duration keepFilters,
                boolean waitsIfAllFail,
                Optional<Instant> pausedUntil,
                String pauseReason,
                Duration ackTimeout,
                Duration fifoAckTimeout) {
            this(
                    attempts,
                    delays,
                    startsAtEnd,
                    keepFilters,
                    waitsIfAllFail,
                    pausedUntil,
                    pauseReason,
                    ackTimeout,
                    fifoAckTimeout,
                    SettingDefaults.PRIORITY_FACTOR_STRICT,
                    GroupOptions.IfExpired.DEAD_LETTER);
        }

        /**
         * Creates consumer group settings with an acknowledgement timeout of three hours, for both normal and FIFO
         * topics.
         */
        public Settings(
                int attempts,
                List<Duration> delays,
                boolean startsAtEnd,
                Duration keepFilters,
                boolean waitsIfAllFail,
                Optional<Instant> pausedUntil,
                String pauseReason) {
            this(
                    attempts,
                    delays,
                    startsAtEnd,
                    keepFilters,
                    waitsIfAllFail,
                    pausedUntil,
                    pauseReason,
                    LeaseRenewalTerms.TOTAL_LEASE_MAX,
                    LeaseRenewalTerms.TOTAL_LEASE_MAX);
        }

        /**
         * Creates consumer group settings with {@code waitsIfAllFail} set to false: the broker keeps delivering at full
         * speed even if consumers fail to process every message.
         */
        public Settings(
                int attempts,
                List<Duration> delays,
                boolean startsAtEnd,
                Duration keepFilters,
                Optional<Instant> pausedUntil,
                String pauseReason) {
            this(attempts, delays, startsAtEnd, keepFilters, false, pausedUntil, pauseReason);
        }
    }

    /**
     * The progress of the consumer group in one queue.
     *
     * @param offset the offset before which every message is acknowledged or deleted
     * @param endOffset the offset that the next stored message will get
     * @param lag the number of readable messages that the consumer group has not acknowledged
     * @param inFlight the number of unacknowledged messages that are currently delivered to consumers
     */
    public record Progress(QueueRef queue, long offset, long endOffset, long lag, long inFlight) {}

    /** Returns the total lag over all queues, in messages. */
    public long lag() {
        return queues.stream().mapToLong(Progress::lag).sum();
    }

    static GroupDescription of(String brokerGroup, DescribeGroupResponse group, Instant now) {
        GroupSettingsInfo settings = group.getSettings();
        Optional<Instant> pausedUntil = Optional.of(Instant.ofEpochMilli(settings.getPausedUntilMillis()))
                .filter(now::isBefore);
        return new GroupDescription(
                group.getName(),
                new Settings(
                        settings.getAttempts(),
                        settings.getDelaysMillisList().stream()
                                .map(Duration::ofMillis)
                                .toList(),
                        settings.getStartsAtEnd(),
                        Duration.ofMillis(settings.getKeepFiltersMillis()),
                        settings.getIfAllFail() == IfAllFail.IF_ALL_FAIL_WAIT,
                        pausedUntil,
                        pausedUntil.isPresent() ? settings.getPauseReason() : "",
                        ackTimeout(settings.getAckTimeoutMillis()),
                        ackTimeout(settings.getFifoAckTimeoutMillis()),
                        settings.hasPriorityFactor()
                                ? settings.getPriorityFactor()
                                : SettingDefaults.PRIORITY_FACTOR_STRICT,
                        settings.getIfExpired() == IfExpired.IF_EXPIRED_DISCARD
                                ? GroupOptions.IfExpired.DISCARD
                                : GroupOptions.IfExpired.DEAD_LETTER),
                group.getQueuesList().stream()
                        .map(queue -> new Progress(
                                new QueueRef(queue.getTopic(), brokerGroup, queue.getQueueId()),
                                queue.getBaseOffset(),
                                queue.getMaxOffset(),
                                queue.getLag(),
                                queue.getInFlight()))
                        .toList(),
                group.getClientIdsList());
    }

    /**
     * Converts the acknowledgement timeout that a broker reports. Older brokers report none and always allow three
     * hours, so three hours is returned for them.
     */
    private static Duration ackTimeout(long millis) {
        return millis == 0 ? LeaseRenewalTerms.TOTAL_LEASE_MAX : Duration.ofMillis(millis);
    }

    /**
     * Combines this description with another broker group's description of the same consumer group. Queues and
     * consumers are merged, and the settings are taken from this description.
     */
    GroupDescription merge(GroupDescription other) {
        List<String> allConsumers = Stream.concat(consumers.stream(), other.consumers.stream())
                .distinct()
                .sorted()
                .toList();
        return new GroupDescription(
                name,
                settings,
                Stream.concat(queues.stream(), other.queues.stream()).toList(),
                allConsumers);
    }
}
