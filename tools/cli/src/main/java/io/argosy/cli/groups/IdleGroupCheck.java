package io.argosy.cli.groups;

import io.argosy.admin.AdminClient;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.admin.format.HeldBackFormat;
import io.argosy.admin.format.LocalTimeFormat;
import io.argosy.admin.format.TextFormatting;
import io.argosy.admin.query.GroupSettingsFormat;
import io.argosy.cli.connection.ClusterConnectionOptions;
import io.argosy.client.ArgosyException;
import io.argosy.proto.v1.DescribeGroupRequest;
import io.argosy.proto.v1.DescribeGroupResponse;
import io.argosy.proto.v1.GroupSettingsInfo;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Lets {@code argosy consume} distinguish an empty topic from a paused consumer group, or from expired or held-back messages. */
public final class IdleGroupCheck {

    /** A short timeout, because the result is only a hint for the user. */
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final String name;
    private final List<DescribeGroupResponse> descriptions;

    /** Asks each broker group. There are no notices if the brokers cannot be asked, as without admin credentials. */
    public IdleGroupCheck(ClusterConnectionOptions connection, String name) {
        this.name = name;
        this.descriptions = connection.hasAdminCredentials() ? describe(connection, name) : List.of();
    }

    private static List<DescribeGroupResponse> describe(ClusterConnectionOptions connection, String name) {
        var request = DescribeGroupRequest.newBuilder().setName(name).build();
        try (AdminClient admin = connection.openAdminClient(TIMEOUT)) {
            return admin
                    .requestInParallel(
                            admin.groups(),
                            brokerGroup -> CommandFailure.emptyIfNotFound(
                                    () -> admin.requestOnce(brokerGroup, stub -> stub.describeGroup(request))))
                    .stream()
                    .flatMap(description -> description.get().stream())
                    .toList();
        } catch (CommandFailure | ArgosyException e) {
            // Consuming must keep working for users who lack access to the admin port or the cluster secret.
            return List.of();
        }
    }

    /** Says how many messages of the topic have expired for the consumer group so far, if any. */
    public Optional<String> expiryNotice(String topic) {
        long expired = descriptions.stream()
                .flatMap(group -> group.getExpiredList().stream())
                .filter(count -> count.getTopic().equals(topic))
                .mapToLong(count -> count.getWaiting() + count.getDeadLettered() + count.getDiscarded())
                .sum();
        return expired == 0
                ? Optional.empty()
                : Optional.of("argosy: so far, " + TextFormatting.formatCount(expired, "message") + " of " + topic
                        + " expired for consumer group " + name + ". Expired messages are dead-lettered,"
                        + " unless the consumer group has --if-expired discard");
    }

    /** Names the open Kafka transactions that the consumer group waits for in the topic. */
    public List<String> heldBackNotices(String topic) {
        return descriptions.stream()
                .flatMap(group -> group.getBlockingTransactionsList().stream())
                .filter(blocking -> blocking.getTopic().equals(topic))
                .map(HeldBackFormat::note)
                .toList();
    }

    /** Returns whether undelivered messages of the topic are offloaded, so that an empty receive may precede their download. */
    public boolean hasOffloadedBacklog(String topic) {
        return descriptions.stream()
                .anyMatch(group -> group.getTopicsWithOffloadedBacklogList().contains(topic));
    }

    /** Says until when the consumer group is paused in any broker group, if it is. */
    public Optional<String> pauseNotice() {
        return descriptions.stream()
                .flatMap(group -> GroupSettingsFormat.settingsIfPaused(group.getSettings()).stream())
                .max(Comparator.comparingLong(GroupSettingsInfo::getPausedUntilMillis))
                .map(settings -> pauseNotice(
                        name,
                        settings.getPausedUntilMillis(),
                        settings.getPauseReason(),
                        LocalDate.now(ZoneId.systemDefault()),
                        ZoneId.systemDefault()));
    }

    static String pauseNotice(String name, long untilMillis, String reason, LocalDate today, ZoneId zone) {
        return name + " is paused until " + LocalTimeFormat.format(Instant.ofEpochMilli(untilMillis), today, zone)
                + (reason.isEmpty() ? "" : ": " + ControlCharEscaper.escape(reason));
    }
}
