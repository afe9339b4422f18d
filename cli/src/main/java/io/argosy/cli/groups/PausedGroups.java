package io.argosy.cli.groups;

import io.argosy.admin.AdminClient;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.ClockTimes;
import io.argosy.admin.format.ControlCharacters;
import io.argosy.admin.query.GroupSettings;
import io.argosy.cli.connection.CommonOptions;
import io.argosy.client.ArgosyException;
import io.argosy.proto.v1.DescribeGroupRequest;
import io.argosy.proto.v1.GroupSettingsInfo;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.Comparator;
import java.util.Optional;

/** Consumer groups that an operator has paused: they get nothing, which must not look like an empty topic. */
public final class PausedGroups {

    /** For a question beside the command's own work. */
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private PausedGroups() {}

    /**
     * Says until when the group is paused; nothing if it is not, or if this cannot be known, as without the cluster
     * secret. In several broker groups the longest pause counts.
     */
    public static Optional<String> sentence(CommonOptions common, String name) {
        if (!common.isOperator()) {
            return Optional.empty();
        }
        var request = DescribeGroupRequest.newBuilder().setName(name).build();
        try (AdminClient admin = common.admin(TIMEOUT)) {
            return admin
                    .atOnce(
                            admin.groups(),
                            where -> CommandFailure.unlessMissing(
                                    () -> admin.askOnce(where, stub -> stub.describeGroup(request))
                                            .getSettings()))
                    .stream()
                    .flatMap(settings -> settings.get().stream())
                    .flatMap(settings -> GroupSettings.paused(settings).stream())
                    .max(Comparator.comparingLong(GroupSettingsInfo::getPausedUntilMillis))
                    .map(settings -> sentence(
                            name,
                            settings.getPausedUntilMillis(),
                            settings.getPauseReason(),
                            LocalDateTime.now(ZoneId.systemDefault()).toLocalDate(),
                            ZoneId.systemDefault()));
        } catch (CommandFailure | ArgosyException e) {
            return Optional.empty(); // Consumers need neither the admin ports nor the right secret: it stays unknown.
        }
    }

    static String sentence(String name, long untilMillis, String reason, LocalDate today, ZoneId zone) {
        return name + " is paused until " + ClockTimes.shown(Instant.ofEpochMilli(untilMillis), today, zone)
                + (reason.isEmpty() ? "" : ": " + ControlCharacters.shown(reason));
    }
}
