package io.argosy.cli.groups;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.change.ClusterChange;
import io.argosy.admin.change.ConfigureGroup;
import io.argosy.admin.change.SettingValueParser;
import io.argosy.cli.connection.ClusterChangeCommand;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.ConfigureGroupRequest.Delays;
import io.argosy.proto.v1.GroupSettingsInfo;
import io.argosy.proto.v1.IfAllFail;
import io.argosy.wire.text.Durations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code argosy group create}, {@code alter}, {@code pause} and {@code resume}. */
final class GroupSettingsCommands {

    private static final Map<String, IfAllFail> ALL_DELIVERIES_FAIL_POLICIES = Map.of(
            "wait",
            IfAllFail.IF_ALL_FAIL_WAIT,
            "continue",
            IfAllFail.IF_ALL_FAIL_GO_ON,
            "go-on",
            IfAllFail.IF_ALL_FAIL_GO_ON,
            "default",
            IfAllFail.IF_ALL_FAIL_UNSPECIFIED);

    private GroupSettingsCommands() {}

    /** The base class of commands that change the settings of one consumer group and print the result. */
    abstract static class Configure extends ClusterChangeCommand {

        @Parameters(paramLabel = "GROUP", description = "Name of the consumer group")
        String name = "";

        /** Builds the settings change from the command-line options. */
        abstract ConfigureGroupRequest.Builder buildRequest();

        @Override
        protected ClusterChange change() {
            return new ConfigureGroup(buildRequest().setName(name).build());
        }
    }

    static final class SettingsOptions {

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
        private List<Duration> retryDelays = new ArrayList<>();

        @Option(
                names = "--from",
                paramLabel = "WHERE",
                description = "Where the consumer group starts in a topic that it has not read before: earliest or"
                        + " latest (default: earliest)")
        private @Nullable String startPosition;

        @Option(
                names = "--keep-filters",
                paramLabel = "DURATION",
                description = "How long the broker remembers a filter after the last consumer with that filter goes"
                        + " offline. During this time, matching messages wait for such a consumer. Use 0s to restore"
                        + " the default (1d)")
        private @Nullable Duration filterRetention;

        @Option(
                names = "--if-all-fail",
                paramLabel = "POLICY",
                description = "What the consumer group does when every delivery has failed for 30 seconds, as in a"
                        + " database outage. With 'wait', the consumer group backs off: it receives one message"
                        + " every 10 seconds, and no message is dead-lettered. With 'continue', it keeps retrying and"
                        + " dead-lettering as usual. The value 'default' selects 'wait', unless you have set"
                        + " --attempts for the consumer group")
        private @Nullable String allDeliveriesFailPolicy;

        @Option(
                names = "--ack-timeout",
                paramLabel = "DURATION",
                description =
                        "Time that a push consumer has to acknowledge a message before the message is redelivered."
                                + " This timeout applies only to consumers that cannot extend their own deadline, such as"
                                + " RocketMQ gRPC clients, and to Kafka share consumers. Use a duration from 30s to 3h, or"
                                + " 'default' (15m; 3h for FIFO topics, 30s for share consumers)")
        private @Nullable String ackTimeout;

        @Option(
                names = "--priority-factor",
                paramLabel = "PERCENT",
                description = "Percentage of receives from a priority topic that take the most urgent messages, from 0"
                        + " to 100 (default: 100). The other receives start at each level in turn, so that low levels"
                        + " are not starved")
        private @Nullable Integer priorityFactor;

        @Option(
                names = "--if-expired",
                paramLabel = "ACTION",
                description =
                        "What happens to a message whose time to live has ended: dead-letter (default) or discard")
        private @Nullable String ifExpired;

        ConfigureGroupRequest.Builder buildRequest() {
            ConfigureGroupRequest.Builder request = ConfigureGroupRequest.newBuilder();
            if (attempts != null) {
                CommandFailure.throwUsageErrorIf(attempts < 0, "--attempts must be 1 or more");
                request.setAttempts(attempts);
            }
            if (!retryDelays.isEmpty()) {
                Delays.Builder wanted = Delays.newBuilder();
                if (!retryDelays.equals(List.of(Duration.ZERO))) {
                    retryDelays.forEach(delay -> wanted.addMillis(delay.toMillis()));
                }
                request.setDelays(wanted);
            }
            if (startPosition != null) {
                CommandFailure.throwUsageErrorIf(
                        !startPosition.equals("earliest") && !startPosition.equals("latest"),
                        "invalid --from '" + startPosition + "': use earliest or latest");
                request.setStartsAtEnd(startPosition.equals("latest"));
            }
            if (filterRetention != null) {
                request.setKeepFiltersMillis(filterRetention.toMillis());
            }
            if (allDeliveriesFailPolicy != null) {
                CommandFailure.throwUsageErrorIf(
                        !ALL_DELIVERIES_FAIL_POLICIES.containsKey(allDeliveriesFailPolicy),
                        "invalid --if-all-fail '" + allDeliveriesFailPolicy + "': use wait, continue or default");
                request.setIfAllFail(ALL_DELIVERIES_FAIL_POLICIES.getOrDefault(
                        allDeliveriesFailPolicy, IfAllFail.IF_ALL_FAIL_UNSPECIFIED));
            }
            Optional.ofNullable(priorityFactor).ifPresent(request::setPriorityFactor);
            Optional.ofNullable(ifExpired).map(SettingValueParser::ifExpired).ifPresent(request::setIfExpired);
            if (ackTimeout != null) {
                request.setAckTimeoutMillis(ackTimeoutMillis(ackTimeout));
            }
            return request;
        }

        /** Parses {@code --ack-timeout}, with 0 for "default". Only the broker validates the range. */
        private static long ackTimeoutMillis(String text) {
            Optional<Duration> timeout = text.equals("default") ? Optional.of(Duration.ZERO) : Durations.parse(text);
            CommandFailure.throwUsageErrorIf(
                    timeout.isEmpty(),
                    "invalid --ack-timeout '" + text + "': use a duration from 30s to 3h, or 'default'");
            return timeout.orElseThrow().toMillis();
        }
    }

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
    static final class Create extends Configure {
        @Mixin
        private final SettingsOptions settings = new SettingsOptions();

        @Override
        ConfigureGroupRequest.Builder buildRequest() {
            return settings.buildRequest().setCreate(true);
        }
    }

    @Command(
            name = "alter",
            description = {
                "Changes the settings of a consumer group. Settings that you omit keep their values.",
                "Consumers pick up new retry delays within a few minutes, or when they reconnect."
            },
            footer = "argosy group alter billing --attempts 10")
    static final class Alter extends Configure {
        @Mixin
        private final SettingsOptions settings = new SettingsOptions();

        @Override
        ConfigureGroupRequest.Builder buildRequest() {
            ConfigureGroupRequest.Builder request = settings.buildRequest();
            CommandFailure.throwUsageErrorIf(
                    request.build().equals(ConfigureGroupRequest.getDefaultInstance()),
                    "nothing to change: specify --attempts, --delays, --from, --keep-filters, --if-all-fail,"
                            + " --ack-timeout, --priority-factor or --if-expired");
            return request;
        }
    }

    @Command(
            name = "pause",
            description = {
                "Pauses delivery to a consumer group for a given time. Its consumers stay connected.",
                "Consumers can finish the messages that are in flight. Delivery resumes automatically."
            },
            footer = "argosy group pause billing --for 10m --reason 'database upgrade'")
    static final class Pause extends Configure {
        @Option(
                names = "--for",
                paramLabel = "DURATION",
                required = true,
                description = "Duration of the pause, such as 10m")
        private Duration duration = Duration.ZERO;

        @Option(
                names = "--reason",
                paramLabel = "TEXT",
                description = "Reason for the pause, shown by 'argosy group describe'")
        private String reason = "";

        @Override
        ConfigureGroupRequest.Builder buildRequest() {
            return ConfigureGroup.pauseRequest(duration, reason);
        }
    }

    @Command(
            name = "resume",
            description = "Resumes delivery to a paused consumer group.",
            footer = "argosy group resume billing")
    static final class Resume extends Configure {
        @Override
        ConfigureGroupRequest.Builder buildRequest() {
            return ConfigureGroupRequest.newBuilder().setPauseMillis(0);
        }
    }

    /**
     * Returns a note that lists the consumer group settings that have no effect on consumers of RocketMQ's remoting
     * (older TCP) protocol. The note includes the delivery attempts and retry delays unless an operator has set them
     * explicitly.
     */
    static String noteForRemotingConsumers(GroupSettingsInfo settings) {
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
