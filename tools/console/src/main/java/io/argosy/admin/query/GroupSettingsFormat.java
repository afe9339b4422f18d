package io.argosy.admin.query;

import io.argosy.admin.format.OutputFields;
import io.argosy.proto.v1.GroupSettingsInfo;
import io.argosy.proto.v1.IfAllFail;
import io.argosy.proto.v1.IfExpired;
import io.argosy.wire.protocol.ShareConsumerTerms;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** The JSON form of the settings of a consumer group. */
public final class GroupSettingsFormat {

    private GroupSettingsFormat() {}

    public static final OutputFields<GroupSettingsInfo> FIELDS = new OutputFields<GroupSettingsInfo>()
            .json("attempts", GroupSettingsInfo::getAttempts)
            .json("delaysMillis", GroupSettingsInfo::getDelaysMillisList)
            .json("from", settings -> settings.getStartsAtEnd() ? "latest" : "earliest")
            .json("keepFiltersMillis", GroupSettingsInfo::getKeepFiltersMillis)
            .json("ifAllFail", settings -> isBackoffEnabled(settings) ? "wait" : "go-on")
            .json("ackTimeoutMillis", settings -> reportedAckTimeout(settings.getAckTimeoutMillis()))
            .json("fifoAckTimeoutMillis", settings -> reportedAckTimeout(settings.getFifoAckTimeoutMillis()))
            .json("shareAckTimeoutMillis", settings -> shareAckTimeout(settings).toMillis())
            .json(
                    "priorityFactor",
                    settings -> Optional.of(settings.getPriorityFactor()).filter(any -> settings.hasPriorityFactor()))
            .json(
                    "ifExpired",
                    settings -> settings.getIfExpired() == IfExpired.IF_EXPIRED_DISCARD ? "discard" : "dead-letter")
            .json("pausedUntil", settings -> settingsIfPaused(settings).map(GroupSettingsFormat::pausedUntil))
            .json("pauseReason", settings -> settingsIfPaused(settings).map(GroupSettingsInfo::getPauseReason));

    /** Returns the given settings if they have a pause that has not ended yet. */
    public static Optional<GroupSettingsInfo> settingsIfPaused(GroupSettingsInfo settings) {
        return Optional.of(settings).filter(any -> settings.getPausedUntilMillis() > System.currentTimeMillis());
    }

    public static Instant pausedUntil(GroupSettingsInfo settings) {
        return Instant.ofEpochMilli(settings.getPausedUntilMillis());
    }

    /** Returns the acknowledgement timeout, or empty for older brokers, which report 0. */
    private static Optional<Long> reportedAckTimeout(long ackTimeoutMillis) {
        return ackTimeoutMillis == 0 ? Optional.empty() : Optional.of(ackTimeoutMillis);
    }

    /** Returns how long a Kafka share consumer holds a record. */
    public static Duration shareAckTimeout(GroupSettingsInfo settings) {
        long ownMillis = settings.getOwn().getAckTimeoutMillis();
        return ownMillis == 0 ? ShareConsumerTerms.LOCK_DURATION_DEFAULT : Duration.ofMillis(ownMillis);
    }

    public static boolean isBackoffEnabled(GroupSettingsInfo settings) {
        return settings.getIfAllFail() == IfAllFail.IF_ALL_FAIL_WAIT;
    }
}
