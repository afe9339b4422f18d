package io.argosy.cli.groups;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.EachBrokerGroup;
import io.argosy.admin.EachBrokerGroup.Part;
import io.argosy.admin.change.GroupPlaces;
import io.argosy.admin.format.Durations;
import io.argosy.admin.format.Json;
import io.argosy.admin.query.GroupSettings;
import io.argosy.cli.connection.OnEachGroup;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.ConfigureGroupRequest.Delays;
import io.argosy.proto.v1.GroupSettingsInfo;
import io.argosy.proto.v1.IfAllFail;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The commands that change a consumer group's settings: {@code argosy group create}, {@code alter}, {@code pause} and
 * {@code resume}.
 */
final class GroupSettingsCommands {

    private static final Duration KEEP_FILTERS_DEFAULT = Duration.ofDays(1);

    /** How long all messages must fail before the broker stops counting attempts. */
    private static final Duration BACKOFF_AFTER = Duration.ofSeconds(30);

    private static final Map<String, IfAllFail> IF_ALL_FAIL = Map.of(
            "wait", IfAllFail.IF_ALL_FAIL_WAIT,
            "go-on", IfAllFail.IF_ALL_FAIL_GO_ON,
            "default", IfAllFail.IF_ALL_FAIL_UNSPECIFIED);

    private GroupSettingsCommands() {}

    /** The base class of commands that change the settings of one consumer group and print the result. */
    private abstract static class Change extends OnEachGroup {

        @Parameters(paramLabel = "GROUP", description = "Name of the consumer group")
        String name = "";

        private ConfigureGroupRequest request = ConfigureGroupRequest.getDefaultInstance();

        /** Builds the settings change from the command-line options. */
        abstract ConfigureGroupRequest.Builder request();

        @Override
        protected final void checkWords() {
            request = request().setName(name).build();
        }

        @Override
        protected final void run(AdminClient admin, EachBrokerGroup each) {
            List<Part<GroupSettingsInfo>> done = change(admin, each, each.groups(admin));
            GroupSettingsInfo settings = done.get(0).answer();
            CommandFailure.refusedIf(
                    request.getIfAllFail() != IfAllFail.IF_ALL_FAIL_UNSPECIFIED
                            && done.stream().anyMatch(part -> part.answer().getIfAllFail() != request.getIfAllFail()),
                    "some brokers are too old for --if-all-fail, so they applied only the other settings;"
                            + " upgrade those brokers");
            CommandFailure.refusedIf(
                    request.getAckTimeoutMillis() != 0
                            && done.stream().anyMatch(part -> part.answer().getAckTimeoutMillis() == 0),
                    "some brokers are too old for --ack-timeout, so they applied only the other settings;"
                            + " upgrade those brokers");
            each.leaveTheSilentToCopy(settings.getOwn().getChangedMillis());
            if (request.equals(ConfigureGroupRequest.newBuilder()
                    .setName(name)
                    .setCreate(true)
                    .build())) {
                each.doWithoutTheSilent(); // There are no settings to copy, and the first consumer creates the
                // group in an unreachable broker group.
            }
            if (request.hasAttempts() || request.hasDelays() || request.hasIfAllFail()) {
                warnIfAttemptsEndBeforeBackoff(settings);
            }
            if (request.hasStartsAtEnd()) {
                common.say(
                        "note: --from has no effect on RocketMQ broadcast consumers, which use setConsumeFromWhere()");
            }
            ObjectNode body = GroupSettings.FIELDS.into(
                    Json.object().put("name", name).put("brokerGroup", EachBrokerGroup.names(done)), settings);
            common.tell("ConsumerGroup", body, "group " + name + System.lineSeparator() + text(settings));
        }

        private void warnIfAttemptsEndBeforeBackoff(GroupSettingsInfo settings) {
            List<Long> delays = settings.getDelaysMillisList();
            if (!GroupSettings.waits(settings) || delays.isEmpty()) {
                return;
            }
            long totalMillis = IntStream.range(0, settings.getAttempts() - 1)
                    .mapToLong(retry -> delays.get(Math.min(retry, delays.size() - 1)))
                    .sum();
            if (totalMillis <= BACKOFF_AFTER.toMillis()) {
                common.say("warning: the first messages of an outage will move to the dead-letter queue. A message"
                        + " can use up all its delivery attempts within "
                        + Durations.format(totalMillis)
                        + ", but the consumer group backs off only after every delivery has failed for "
                        + Durations.format(BACKOFF_AFTER) + ". To avoid this, increase --attempts or --delays");
            }
        }

        private List<Part<GroupSettingsInfo>> change(AdminClient admin, EachBrokerGroup each, List<Group> groups) {
            if (groups.size() == 1) {
                return each.change(
                        admin,
                        groups,
                        where -> admin.ask(where, stub -> stub.configureGroup(request))
                                .getSettings());
            }
            GroupPlaces places = GroupPlaces.of(admin, each, groups, name);
            boolean isThere = !places.having(true).isEmpty();
            if (request.getCreate()) {
                CommandFailure.refusedIf(
                        isThere,
                        "consumer group " + name + " already exists; use 'argosy group alter' to change its settings");
            } else if (!isThere) {
                each.requireAll("no other broker group has consumer group " + name);
            }
            return places.change(admin, each, places.answering(), request);
        }
    }

    /** The options shared by {@code group create} and {@code group alter}. */
    static final class Settings {

        @Option(
                names = "--attempts",
                paramLabel = "N",
                description =
                        "Maximum delivery attempts before a message moves to the dead-letter queue, %%DLQ%%GROUP; 0 restores"
                                + " the default (17)")
        private @Nullable Integer attempts;

        @Option(
                names = "--delays",
                paramLabel = "DURATION[,...]",
                split = ",",
                description = "Retry delay after each failed attempt, such as 1s,10s,1m. The last delay applies to all"
                        + " further attempts. Use 0s to restore the default")
        private List<Duration> delays = new ArrayList<>();

        @Option(
                names = "--from",
                paramLabel = "WHERE",
                description = "Where the consumer group starts in a topic that it has not read before: earliest or"
                        + " latest (default: earliest)")
        private @Nullable String from;

        @Option(
                names = "--keep-filters",
                paramLabel = "DURATION",
                description = "How long the broker remembers a filter after the last consumer with that filter goes"
                        + " offline. During this time, matching messages wait for such a consumer. Use 0s to restore"
                        + " the default (1d)")
        private @Nullable Duration keepFilters;

        @Option(
                names = "--if-all-fail",
                paramLabel = "WHAT",
                description = "What the consumer group does when every delivery has failed for 30 seconds, as in a"
                        + " database outage. With 'wait', the consumer group backs off: it receives one message"
                        + " every 10 seconds, and no message is dead-lettered. With 'go-on', it keeps retrying and"
                        + " dead-lettering as usual. The value 'default' selects 'wait', unless you have set"
                        + " --attempts for the consumer group")
        private @Nullable String ifAllFail;

        @Option(
                names = "--ack-timeout",
                paramLabel = "DURATION",
                description =
                        "Time that a push consumer has to acknowledge a message before the message is redelivered."
                                + " This timeout applies only to consumers that cannot extend their own deadline, such as"
                                + " RocketMQ gRPC clients. Use a duration from 30s to 3h, or 'default' (15m, or 3h for FIFO"
                                + " topics)")
        private @Nullable String ackTimeout;

        boolean isEmpty() {
            return attempts == null
                    && delays.isEmpty()
                    && from == null
                    && keepFilters == null
                    && ifAllFail == null
                    && ackTimeout == null;
        }

        ConfigureGroupRequest.Builder request() {
            ConfigureGroupRequest.Builder request = ConfigureGroupRequest.newBuilder();
            if (attempts != null) {
                CommandFailure.usageIf(attempts < 0, "--attempts must be 1 or more");
                request.setAttempts(attempts);
            }
            if (!delays.isEmpty()) {
                Delays.Builder wanted = Delays.newBuilder();
                if (!delays.equals(List.of(Duration.ZERO))) {
                    delays.forEach(delay -> wanted.addMillis(delay.toMillis()));
                }
                request.setDelays(wanted);
            }
            if (from != null) {
                CommandFailure.usageIf(
                        !from.equals("earliest") && !from.equals("latest"),
                        "invalid --from '" + from + "': use earliest or latest");
                request.setStartsAtEnd(from.equals("latest"));
            }
            if (keepFilters != null) {
                request.setKeepFiltersMillis(keepFilters.toMillis());
            }
            if (ifAllFail != null) {
                CommandFailure.usageIf(
                        !IF_ALL_FAIL.containsKey(ifAllFail),
                        "invalid --if-all-fail '" + ifAllFail + "': use wait, go-on or default");
                request.setIfAllFail(IF_ALL_FAIL.getOrDefault(ifAllFail, IfAllFail.IF_ALL_FAIL_UNSPECIFIED));
            }
            if (ackTimeout != null) {
                request.setAckTimeoutMillis(ackTimeoutMillis(ackTimeout));
            }
            return request;
        }

        /** Returns 0 for the default. The broker checks the range. */
        private static long ackTimeoutMillis(String text) {
            Optional<Duration> timeout = text.equals("default") ? Optional.of(Duration.ZERO) : Durations.parse(text);
            CommandFailure.usageIf(
                    timeout.isEmpty(),
                    "invalid --ack-timeout '" + text + "': use a duration from 30s to 3h, or 'default'");
            return timeout.orElseThrow().toMillis();
        }
    }

    /** {@code argosy group create}: creates a consumer group with custom settings. */
    @Command(
            name = "create",
            description = {
                "Creates a consumer group with custom settings.",
                "This step is optional: a consumer group with default settings is created automatically"
                        + " when its first consumer connects."
            },
            footer = {
                "argosy group create billing --attempts 5 --delays 1s,10s,1m",
                "argosy group create alerts --from latest"
            })
    static final class Create extends Change {
        @Mixin
        private final Settings settings = new Settings();

        @Override
        ConfigureGroupRequest.Builder request() {
            return settings.request().setCreate(true);
        }
    }

    /** {@code argosy group alter}: changes the settings of a consumer group. */
    @Command(
            name = "alter",
            description = {
                "Changes the settings of a consumer group. Settings that you omit keep their values.",
                "Consumers pick up new retry delays within a few minutes, or when they reconnect."
            },
            footer = "argosy group alter billing --attempts 10")
    static final class Alter extends Change {
        @Mixin
        private final Settings settings = new Settings();

        @Override
        ConfigureGroupRequest.Builder request() {
            CommandFailure.usageIf(
                    settings.isEmpty(),
                    "nothing to change: specify --attempts, --delays, --from, --keep-filters, --if-all-fail or --ack-timeout");
            return settings.request();
        }
    }

    /** {@code argosy group pause}: pauses delivery to a consumer group for a given time. */
    @Command(
            name = "pause",
            description = {
                "Pauses delivery to a consumer group for a given time. Its consumers stay connected.",
                "Consumers can finish the messages that are in flight. Delivery resumes automatically."
            },
            footer = "argosy group pause billing --for 10m --reason 'database upgrade'")
    static final class Pause extends Change {
        @Option(
                names = "--for",
                paramLabel = "DURATION",
                required = true,
                description = "Duration of the pause, such as 10m")
        private Duration time = Duration.ZERO;

        @Option(
                names = "--reason",
                paramLabel = "TEXT",
                description = "Reason for the pause, shown by 'argosy group describe'")
        private String reason = "";

        @Override
        ConfigureGroupRequest.Builder request() {
            CommandFailure.usageIf(time.isZero(), "--for must be 1ms or more");
            return ConfigureGroupRequest.newBuilder()
                    .setPauseMillis(time.toMillis())
                    .setPauseReason(reason);
        }
    }

    /** {@code argosy group resume}: resumes delivery to a paused consumer group. */
    @Command(
            name = "resume",
            description = "Resumes delivery to a paused consumer group.",
            footer = "argosy group resume billing")
    static final class Resume extends Change {
        @Override
        ConfigureGroupRequest.Builder request() {
            return ConfigureGroupRequest.newBuilder().setPauseMillis(0);
        }
    }

    /**
     * Describes how long filters are kept. Empty for the default, and for older brokers, which do not report the
     * setting.
     */
    private static String kept(GroupSettingsInfo settings) {
        Duration time = Duration.ofMillis(settings.getKeepFiltersMillis());
        return time.isZero() || time.equals(KEEP_FILTERS_DEFAULT) ? "" : ", filters kept for " + Durations.format(time);
    }

    private static String ackTimeoutLine(GroupSettingsInfo settings) {
        Duration timeout = Duration.ofMillis(settings.getAckTimeoutMillis());
        Duration fifo = Duration.ofMillis(settings.getFifoAckTimeoutMillis());
        return timeout.isZero()
                ? ""
                : System.lineSeparator() + "acknowledgement timeout " + Durations.format(timeout)
                        + (fifo.equals(timeout) ? "" : " (" + Durations.format(fifo) + " for FIFO topics)");
    }

    /** Formats the settings for display. */
    static String text(GroupSettingsInfo settings) {
        String delays = settings.getDelaysMillisList().stream()
                .map(millis -> Durations.format(millis))
                .collect(Collectors.joining(","));
        String pause = GroupSettings.paused(settings)
                .map(now -> System.lineSeparator() + "paused until " + GroupSettings.until(now)
                        + (now.getPauseReason().isEmpty() ? "" : ": " + now.getPauseReason()))
                .orElse("");
        return settings.getAttempts() + " attempts, delays " + delays + ", new topics from "
                + (settings.getStartsAtEnd() ? "latest" : "earliest") + kept(settings) + System.lineSeparator()
                + (GroupSettings.waits(settings) ? "waits" : "keeps retrying") + " if everything fails"
                + ackTimeoutLine(settings)
                + pause;
    }

    /** Names the settings in {@link #text} that remoting consumers ignore. They use only attempts and delays that an operator set. */
    static String remotingNote(GroupSettingsInfo settings) {
        return "these settings do not apply to remoting consumers: "
                + (settings.getOwn().getAttempts() == 0
                        ? "the default attempts (each client sets its own limit), "
                        : "")
                + (settings.getOwn().getDelays().getMillisCount() == 0
                        ? "the default delays (RocketMQ's delay levels apply), "
                        : "")
                + "waiting if everything fails, and the acknowledgement timeout";
    }
}
