package io.argosy.admin.change;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.TextFormatting;
import io.argosy.admin.query.DeletedResource;
import io.argosy.admin.query.GroupSettingsFormat;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.internal.admin.FeatureLevelCheck;
import io.argosy.client.internal.admin.SettingsRequestBuilder;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.ConfigureGroupResponse;
import io.argosy.proto.v1.GroupSettingsInfo;
import io.argosy.proto.v1.IfExpired;
import io.argosy.wire.protocol.SettingDefaults;
import io.argosy.wire.text.Durations;
import java.time.Duration;
import java.util.List;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Creates, alters, pauses or resumes a consumer group. */
public record ConfigureGroup(ConfigureGroupRequest request) implements ClusterChange {

    private static final Duration FILTER_RETENTION_DEFAULT = Duration.ofDays(1);

    /** How long all deliveries must fail before the broker assumes an outage and stops counting attempts. */
    private static final Duration FAILURE_DURATION_BEFORE_BACKOFF = Duration.ofSeconds(30);

    public static ConfigureGroupRequest.Builder pauseRequest(Duration time, String reason) {
        CommandFailure.throwUsageErrorIf(time.isZero(), "--for must be 1ms or more");
        return ConfigureGroupRequest.newBuilder()
                .setPauseMillis(time.toMillis())
                .setPauseReason(reason);
    }

    @Override
    public ChangeResult apply(AdminClient admin, BrokerGroupFanOut fanOut) {
        String name = request.getName();
        var done = applyChange(admin, fanOut, fanOut.groups(admin));
        List<GroupSettingsInfo> results =
                done.stream().map(part -> part.response().getSettings()).toList();
        GroupSettingsInfo settings = results.get(0);
        CommandFailure.rejectIfPresent(
                SettingsRequestBuilder.wasAllFailPolicyIgnored(request, results),
                "some brokers are too old for --if-all-fail, so they applied only the other settings;"
                        + " upgrade those brokers");
        CommandFailure.rejectIfPresent(
                SettingsRequestBuilder.wasAckTimeoutIgnored(request, results),
                "some brokers are too old for --ack-timeout, so they applied only the other settings;"
                        + " upgrade those brokers");
        fanOut.letUnreachableGroupsSyncLater(settings.getOwn().getChangedMillis());
        if (request.equals(
                ConfigureGroupRequest.newBuilder().setName(name).setCreate(true).build())) {
            // With default settings, it does not matter if a broker group was unreachable. The first consumer will
            // auto-create an identical consumer group there.
            fanOut.ignoreUnreachable();
        }
        if (request.hasAttempts() || request.hasDelays() || request.hasIfAllFail()) {
            warnIfAttemptsEndBeforeBackoff(fanOut, settings);
        }
        if (request.hasStartsAtEnd()) {
            fanOut.printNote(
                    "note: --from has no effect on RocketMQ broadcast consumers, which use setConsumeFromWhere()");
        }
        ObjectNode body = GroupSettingsFormat.FIELDS.addTo(
                JsonDocuments.newObject()
                        .put("name", name)
                        .put("brokerGroup", BrokerGroupFanOut.formatGroupNames(done)),
                settings);
        List<String> notes = request.getCreate()
                ? DeletedResource.Kind.GROUP.recreationWarnings(
                        admin, done.stream().map(GroupResult::group).toList(), List.of(name))
                : List.of();
        return new ChangeResult(
                "ConsumerGroup", body, "group " + name + System.lineSeparator() + formatSettings(settings), notes);
    }

    private void warnIfAttemptsEndBeforeBackoff(BrokerGroupFanOut fanOut, GroupSettingsInfo settings) {
        List<Long> delays = settings.getDelaysMillisList();
        if (!GroupSettingsFormat.isBackoffEnabled(settings) || delays.isEmpty()) {
            return;
        }
        long totalMillis = IntStream.range(0, settings.getAttempts() - 1)
                .mapToLong(retry -> delays.get(Math.min(retry, delays.size() - 1)))
                .sum();
        if (totalMillis <= FAILURE_DURATION_BEFORE_BACKOFF.toMillis()) {
            fanOut.printNote("warning: consumer group " + request.getName()
                    + " will dead-letter the first messages of an outage. A message"
                    + " can use up all its delivery attempts within "
                    + Durations.format(totalMillis)
                    + ", but the consumer group backs off only after every delivery has failed for "
                    + Durations.format(FAILURE_DURATION_BEFORE_BACKOFF)
                    + ". To avoid this, increase --attempts or --delays");
        }
    }

    private List<GroupResult<ConfigureGroupResponse>> applyChange(
            AdminClient admin, BrokerGroupFanOut fanOut, List<Group> groups) {
        if (groups.size() == 1) {
            admin.requireSupported(FeatureLevelCheck.of(request), groups);
            return fanOut.sendChange(admin, groups, stub -> stub.configureGroup(request));
        }
        String name = request.getName();
        GroupSettingsByBrokerGroup current = GroupSettingsByBrokerGroup.of(admin, fanOut, groups, name);
        boolean exists = !current.filterByConsumerGroupPresence(true).isEmpty();
        if (request.getCreate()) {
            CommandFailure.rejectIfPresent(
                    exists,
                    "consumer group " + name + " already exists; use 'argosy group alter' to change its settings");
        } else if (!exists) {
            fanOut.requireAllAvailable("no other broker group has consumer group " + name);
        }
        admin.requireSupported(FeatureLevelCheck.of(request), current.respondingGroups());
        return current.applyChange(admin, fanOut, current.respondingGroups(), request);
    }

    /**
     * Describes how long the broker remembers the message filters of the consumer group's offline consumers. Returns an
     * empty string if the setting has its default, or an older broker does not report it.
     */
    private static String filterRetentionText(GroupSettingsInfo settings) {
        Duration time = Duration.ofMillis(settings.getKeepFiltersMillis());
        return time.isZero() || time.equals(FILTER_RETENTION_DEFAULT)
                ? ""
                : ", filters kept for " + Durations.format(time);
    }

    private static String ackTimeoutLine(GroupSettingsInfo settings) {
        Duration timeout = Duration.ofMillis(settings.getAckTimeoutMillis());
        Duration fifo = Duration.ofMillis(settings.getFifoAckTimeoutMillis());
        Duration share = GroupSettingsFormat.shareAckTimeout(settings);
        var exceptions = new StringJoiner(", ", " (", ")").setEmptyValue("");
        if (!fifo.equals(timeout)) {
            exceptions.add(Durations.format(fifo) + " for FIFO topics");
        }
        if (!share.equals(timeout)) {
            exceptions.add(Durations.format(share) + " for share consumers");
        }
        return timeout.isZero()
                ? ""
                : System.lineSeparator() + "acknowledgement timeout " + Durations.format(timeout) + exceptions;
    }

    public static String formatSettings(GroupSettingsInfo settings) {
        String delays = settings.getDelaysMillisList().stream()
                .map(millis -> Durations.format(millis))
                .collect(Collectors.joining(","));
        String pause = GroupSettingsFormat.settingsIfPaused(settings)
                .map(now -> System.lineSeparator() + "paused until " + GroupSettingsFormat.pausedUntil(now)
                        + (now.getPauseReason().isEmpty()
                                ? ""
                                : ": " + ControlCharEscaper.escape(now.getPauseReason())))
                .orElse("");
        return TextFormatting.formatCount(settings.getAttempts(), "attempt") + ", delays " + delays
                + ", new topics from "
                + (settings.getStartsAtEnd() ? "latest" : "earliest") + filterRetentionText(settings)
                + System.lineSeparator()
                + (GroupSettingsFormat.isBackoffEnabled(settings) ? "waits" : "keeps dead-lettering")
                + " if everything fails"
                + ackTimeoutLine(settings)
                + (settings.hasPriorityFactor()
                                && settings.getPriorityFactor() != SettingDefaults.PRIORITY_FACTOR_STRICT
                        ? ", priority factor " + settings.getPriorityFactor()
                        : "")
                + (settings.getIfExpired() == IfExpired.IF_EXPIRED_DISCARD ? ", discards expired messages" : "")
                + pause;
    }
}
