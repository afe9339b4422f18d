package io.argosy.cli.groups;

import io.argosy.admin.AdminClient;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.admin.format.LocalTimeFormat;
import io.argosy.admin.query.GroupSettingsFormat;
import io.argosy.cli.connection.ClusterConnectionOptions;
import io.argosy.client.ArgosyException;
import io.argosy.proto.v1.DescribeGroupRequest;
import io.argosy.proto.v1.GroupSettingsInfo;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.util.Comparator;
import java.util.Optional;

/** Lets {@code argosy consume} distinguish a paused consumer group from an empty topic. */
public final class GroupPauseCheck {

    /** A short timeout, because the result is only a hint for the user. */
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private GroupPauseCheck() {}

    /**
     * Returns a notice for the user that says until when the consumer group is paused. Each broker group is asked, and
     * the latest time is used. Returns empty if the consumer group is not paused. Also returns empty if the brokers
     * cannot be asked, for example without admin credentials.
     */
    public static Optional<String> pauseNotice(ClusterConnectionOptions connection, String name) {
        if (!connection.hasAdminCredentials()) {
            return Optional.empty();
        }
        var request = DescribeGroupRequest.newBuilder().setName(name).build();
        try (AdminClient admin = connection.openAdminClient(TIMEOUT)) {
            return admin
                    .requestInParallel(
                            admin.groups(),
                            brokerGroup -> CommandFailure.emptyIfNotFound(
                                    () -> admin.requestOnce(brokerGroup, stub -> stub.describeGroup(request))
                                            .getSettings()))
                    .stream()
                    .flatMap(settings -> settings.get().stream())
                    .flatMap(settings -> GroupSettingsFormat.settingsIfPaused(settings).stream())
                    .max(Comparator.comparingLong(GroupSettingsInfo::getPausedUntilMillis))
                    .map(settings -> pauseNotice(
                            name,
                            settings.getPausedUntilMillis(),
                            settings.getPauseReason(),
                            LocalDate.now(ZoneId.systemDefault()),
                            ZoneId.systemDefault()));
        } catch (CommandFailure | ArgosyException e) {
            // Omit the notice. Consuming must keep working for users who lack access to the admin port or the cluster
            // secret.
            return Optional.empty();
        }
    }

    static String pauseNotice(String name, long untilMillis, String reason, LocalDate today, ZoneId zone) {
        return name + " is paused until " + LocalTimeFormat.format(Instant.ofEpochMilli(untilMillis), today, zone)
                + (reason.isEmpty() ? "" : ": " + ControlCharEscaper.escape(reason));
    }
}
