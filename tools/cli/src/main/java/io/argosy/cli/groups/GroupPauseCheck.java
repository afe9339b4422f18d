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

/**
 * Checks whether a consumer group is paused, so that {@code argosy consume} can distinguish a pause from an empty
 * topic.
 */
public final class GroupPauseCheck {

    /** The timeout of the check. It is short, because the check is not the command's main task. */
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private GroupPauseCheck() {}

    /**
     * Returns a message that says until when the consumer group is paused, using the longest pause of all broker
     * groups. Empty if it is not paused or the check fails, for example without admin credentials.
     */
    public static Optional<String> sentence(ClusterConnectionOptions common, String name) {
        if (!common.isOperator()) {
            return Optional.empty();
        }
        var request = DescribeGroupRequest.newBuilder().setName(name).build();
        try (AdminClient admin = common.admin(TIMEOUT)) {
            return admin
                    .inParallel(
                            admin.groups(),
                            where -> CommandFailure.unlessMissing(
                                    () -> admin.askOnce(where, stub -> stub.describeGroup(request))
                                            .getSettings()))
                    .stream()
                    .flatMap(settings -> settings.get().stream())
                    .flatMap(settings -> GroupSettingsFormat.paused(settings).stream())
                    .max(Comparator.comparingLong(GroupSettingsInfo::getPausedUntilMillis))
                    .map(settings -> sentence(
                            name,
                            settings.getPausedUntilMillis(),
                            settings.getPauseReason(),
                            LocalDate.now(ZoneId.systemDefault()),
                            ZoneId.systemDefault()));
        } catch (CommandFailure | ArgosyException e) {
            // Ignore the failed check, because consuming works without the admin ports and the cluster secret.
            return Optional.empty();
        }
    }

    static String sentence(String name, long untilMillis, String reason, LocalDate today, ZoneId zone) {
        return name + " is paused until " + LocalTimeFormat.shown(Instant.ofEpochMilli(untilMillis), today, zone)
                + (reason.isEmpty() ? "" : ": " + ControlCharEscaper.shown(reason));
    }
}
