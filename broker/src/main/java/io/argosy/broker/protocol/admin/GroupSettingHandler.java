package io.argosy.broker.protocol.admin;

import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.ConfigureConsumerGroup;
import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.command.ConsumerGroupSettings.Pause;
import io.argosy.broker.state.command.ConsumerGroupSettings.StartPosition;
import io.argosy.broker.state.feature.Feature;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.ConfigureGroupResponse;
import io.argosy.proto.v1.GroupSettingsInfo;
import io.argosy.proto.v1.IfAllFail;
import io.argosy.proto.v1.IfExpired;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.protocol.SettingDefaults;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/** Handles the admin request that creates a consumer group or changes its settings. */
record GroupSettingHandler(AdminDependencies dependencies, InstantSource clock) {

    private static final int REASON_CHARS_MAX = 1000;

    void configure(ConfigureGroupRequest request, AdminCall<ConfigureGroupResponse> call) {
        if (call.rejectIfDisabled(Feature.DELIVERY_ATTEMPTS)
                || (request.hasKeepFiltersMillis() && call.rejectIfDisabled(Feature.RETAINED_FILTERS))
                || (request.getIfAllFail() != IfAllFail.IF_ALL_FAIL_UNSPECIFIED
                        && call.rejectIfDisabled(Feature.CONSUMER_BACKOFF))
                || (request.getAckTimeoutMillis() != 0 && call.rejectIfDisabled(Feature.ACK_TIMEOUT))
                || (request.hasPriorityFactor()
                        && request.getPriorityFactor() != SettingDefaults.PRIORITY_FACTOR_STRICT
                        && call.rejectIfDisabled(Feature.PRIORITY_TOPICS))
                || (request.getIfExpired() == IfExpired.IF_EXPIRED_DISCARD
                        && call.rejectIfDisabled(Feature.MESSAGE_EXPIRY))) {
            return;
        }
        String name = request.getName();
        if (call.rejectIfInvalid(ResourceNames.kafkaGroupNameError(name).or(() -> validateRanges(request)))
                || call.rejectIfUnsupportedGroupName(name)) {
            return;
        }
        boolean exists = dependencies.state().consumerGroups().groups().contains(name);
        if (request.getCreate()
                && exists
                && !dependencies.state().consumerGroups().existsOnlyThroughSettingsSync(name)) {
            call.end(AdminResponses.status(
                    AdminCode.ADMIN_CODE_ALREADY_EXISTS,
                    "consumer group " + name + " already exists; use 'argosy group alter' to change its settings"));
            return;
        }
        if (!request.getCreate() && !exists) {
            call.end(AdminResponses.notFound(
                    "there is no consumer group " + name + "; create it with 'argosy group create'"));
            return;
        }
        ConsumerGroupSettings settings = toSettings(request);
        if (call.rejectIfPreconditionFails(noEffectProblem(name, settings))) {
            return;
        }
        // A consumer group that is created without settings gets the oldest possible modification time, 0. Across the
        // cluster, the newest settings win. With the current time, the new group's defaults could override settings
        // that were made on other brokers.
        long changedMillis = settings.equals(ConsumerGroupSettings.NONE)
                ? 0
                : call.settingsChangeMillis(request.getChangedMillis(), clock.millis());
        call.propose(
                new ConfigureConsumerGroup(clock.millis(), name, settings.withChangeTime(changedMillis)),
                Object.class,
                applied -> ConfigureGroupResponse.newBuilder()
                        .setStatus(AdminResponses.OK)
                        .setSettings(effectiveSettings(dependencies.state(), name))
                        .build());
    }

    Optional<String> settingsProblem(ConfigureGroupRequest request) {
        return validateRanges(request)
                .or(() -> dependencies.state().features().unsupportedGroupNameReason(request.getName()))
                .or(() -> noEffectProblem(request.getName(), toSettings(request)));
    }

    private Optional<String> noEffectProblem(String name, ConsumerGroupSettings wanted) {
        Optional<Pause> current =
                dependencies.state().consumerGroups().settings(name).pause();
        return wanted.pause()
                .filter(pause ->
                        pause.untilMillis() > clock.millis() && !wanted.pause().equals(current))
                .flatMap(pause -> dependencies.leader().noEffectExplainer().explainIneffectivePause(name))
                .or(() -> startPositionProblem(name, wanted));
    }

    /** Returns why the start position cannot change. Empty on a follower, as only the leader knows consumers. */
    private Optional<String> startPositionProblem(String name, ConsumerGroupSettings wanted) {
        boolean changesStart = wanted.start().isPresent()
                && !wanted.start()
                        .equals(dependencies
                                .state()
                                .consumerGroups()
                                .settings(name)
                                .start());
        return changesStart && dependencies.leader().leadership().view().isLeader()
                ? dependencies.leader().noEffectExplainer().explainIneffectiveStartPosition(name)
                : Optional.empty();
    }

    private static Optional<String> validateRanges(ConfigureGroupRequest request) {
        List<Long> delays = request.getDelays().getMillisList();
        if (request.getAttempts() < 0 || request.getAttempts() > ConsumerGroupSettings.ATTEMPTS_MAX) {
            return Optional.of(
                    "the maximum number of delivery attempts must be from 1 to " + ConsumerGroupSettings.ATTEMPTS_MAX);
        }
        if (delays.size() > ConsumerGroupSettings.DELAYS_MAX
                || delays.stream().anyMatch(delay -> delay < 0 || delay > ConsumerGroupSettings.DELAY_MAX.toMillis())) {
            return Optional.of("at most " + ConsumerGroupSettings.DELAYS_MAX
                    + " retry delays are allowed, and each delay must be at most 12h");
        }
        if (request.getKeepFiltersMillis() > ConsumerGroupSettings.FILTER_RETENTION_MAX.toMillis()) {
            return Optional.of("the time for which filters are kept must be at most "
                    + ConsumerGroupSettings.FILTER_RETENTION_MAX.toDays() + " days");
        }
        if (request.getIfAllFail() == IfAllFail.UNRECOGNIZED) {
            return Optional.of("invalid action for when all messages fail: use 'wait' or 'continue'");
        }
        if (request.getPriorityFactor() < 0 || request.getPriorityFactor() > SettingDefaults.PRIORITY_FACTOR_STRICT) {
            return Optional.of("the priority factor must be from 0 to 100, not " + request.getPriorityFactor());
        }
        if (request.getIfExpired() == IfExpired.UNRECOGNIZED) {
            return Optional.of("invalid action for expired messages: use 'dead-letter' or 'discard'");
        }
        long ackTimeoutMillis = request.getAckTimeoutMillis();
        if (ackTimeoutMillis != 0
                && (ackTimeoutMillis < ConsumerGroupSettings.ACK_TIMEOUT_MIN.toMillis()
                        || ackTimeoutMillis > ConsumerGroupSettings.ACK_TIMEOUT_MAX.toMillis())) {
            return Optional.of(
                    "the acknowledgement timeout must be between " + ConsumerGroupSettings.ACK_TIMEOUT_MIN.toSeconds()
                            + " seconds and " + ConsumerGroupSettings.ACK_TIMEOUT_MAX.toHours() + " hours");
        }
        return request.getPauseReason().length() > REASON_CHARS_MAX
                ? Optional.of("the reason must be at most " + REASON_CHARS_MAX + " characters long")
                : Optional.empty();
    }

    private ConsumerGroupSettings toSettings(ConfigureGroupRequest request) {
        // At a lower feature level, the request can only contain the defaults, which must not be written.
        boolean setsFactor =
                request.hasPriorityFactor() && dependencies.state().features().isOn(Feature.PRIORITY_TOPICS);
        boolean setsExpiry = request.getIfExpired() != IfExpired.IF_EXPIRED_UNSPECIFIED
                && dependencies.state().features().isOn(Feature.MESSAGE_EXPIRY);
        return new ConsumerGroupSettings(
                        request.hasAttempts() ? Optional.of(request.getAttempts()) : Optional.empty(),
                        request.hasDelays()
                                ? Optional.of(request.getDelays().getMillisList().stream()
                                        .map(Duration::ofMillis)
                                        .toList())
                                : Optional.empty(),
                        request.hasStartsAtEnd()
                                ? Optional.of(request.getStartsAtEnd() ? StartPosition.LATEST : StartPosition.EARLIEST)
                                : Optional.empty(),
                        pausedUntil(request).map(until -> new Pause(until, request.getPauseReason())),
                        request.hasKeepFiltersMillis()
                                ? Optional.of(Duration.ofMillis(request.getKeepFiltersMillis()))
                                : Optional.empty())
                .withAllFailPolicy(policyWhenAllMessagesFail(request))
                .ackTimeout(ackTimeout(request))
                .withPriorityFactor(setsFactor ? Optional.of(request.getPriorityFactor()) : Optional.empty())
                .withDiscardExpired(
                        setsExpiry
                                ? Optional.of(request.getIfExpired() == IfExpired.IF_EXPIRED_DISCARD)
                                : Optional.empty());
    }

    /**
     * Returns the acknowledgement timeout that the request sets. Returns empty while the cluster's feature level is too
     * low to store this setting. In that case the request can only contain the default, because other values were
     * rejected earlier.
     */
    private Optional<Duration> ackTimeout(ConfigureGroupRequest request) {
        return request.hasAckTimeoutMillis() && dependencies.state().features().isOn(Feature.ACK_TIMEOUT)
                ? Optional.of(Duration.ofMillis(request.getAckTimeoutMillis()))
                : Optional.empty();
    }

    /**
     * Returns the requested policy for when a consumer group fails on every message: slow down delivery, or continue.
     * Returns empty, which means the default, while the cluster's feature level is too low to store this setting.
     */
    private Optional<ConsumerGroupSettings.AllFailPolicy> policyWhenAllMessagesFail(ConfigureGroupRequest request) {
        if (!request.hasIfAllFail() || !dependencies.state().features().isOn(Feature.CONSUMER_BACKOFF)) {
            return Optional.empty();
        }
        return Optional.of(
                switch (request.getIfAllFail()) {
                    case IF_ALL_FAIL_WAIT -> ConsumerGroupSettings.AllFailPolicy.WAIT;
                    case IF_ALL_FAIL_GO_ON -> ConsumerGroupSettings.AllFailPolicy.GO_ON;
                    case IF_ALL_FAIL_UNSPECIFIED, UNRECOGNIZED -> ConsumerGroupSettings.AllFailPolicy.DEFAULT;
                });
    }

    private static IfAllFail toProto(boolean waits) {
        return waits ? IfAllFail.IF_ALL_FAIL_WAIT : IfAllFail.IF_ALL_FAIL_GO_ON;
    }

    private static IfExpired ifExpired(ConsumerGroupSettings settings) {
        return settings.discardsExpired() ? IfExpired.IF_EXPIRED_DISCARD : IfExpired.IF_EXPIRED_DEAD_LETTER;
    }

    private Optional<Long> pausedUntil(ConfigureGroupRequest request) {
        long longest = Duration.ofDays(3660).toMillis();
        if (request.hasPauseMillis()) {
            long millis = Math.min(request.getPauseMillis(), longest);
            return Optional.of(millis == 0 ? 0 : clock.millis() + millis);
        }
        return request.hasPausedUntilMillis()
                ? Optional.of(Math.min(request.getPausedUntilMillis(), clock.millis() + longest))
                : Optional.empty();
    }

    /** Builds the request that gives a consumer group exactly these settings, replacing all previous ones. */
    private static ConfigureGroupRequest toConfigureRequest(ConsumerGroupSettings own) {
        ConfigureGroupRequest.Builder request = ConfigureGroupRequest.newBuilder()
                .setAttempts(own.deliveryAttempts().orElse(0))
                .setDelays(ConfigureGroupRequest.Delays.newBuilder()
                        .addAllMillis(own.retryDelays().orElse(List.of()).stream()
                                .map(Duration::toMillis)
                                .toList()))
                .setPausedUntilMillis(own.pause().map(Pause::untilMillis).orElse(0L))
                .setPauseReason(own.pause().map(Pause::reason).orElse(""))
                .setKeepFiltersMillis(
                        own.filterRetention().orElse(Duration.ZERO).toMillis())
                .setIfAllFail(
                        own.allFailPolicy().isPresent()
                                ? toProto(own.waitsIfAllMessagesFail())
                                : IfAllFail.IF_ALL_FAIL_UNSPECIFIED)
                .setAckTimeoutMillis(own.ackTimeout().orElse(Duration.ZERO).toMillis())
                .setChangedMillis(own.changedMillis());
        own.start().ifPresent(start -> request.setStartsAtEnd(start == StartPosition.LATEST));
        return request.build();
    }

    /** Returns the consumer group's effective settings, including defaults. */
    static GroupSettingsInfo effectiveSettings(ReplicatedState state, String name) {
        ConsumerGroupSettings own = state.consumerGroups().settings(name);
        GroupSettingsInfo.Builder info = GroupSettingsInfo.newBuilder()
                .setAttempts(own.effectiveDeliveryAttempts())
                .setAckTimeoutMillis(
                        state.consumerGroups().ackTimeout(name, false).toMillis())
                .setFifoAckTimeoutMillis(
                        state.consumerGroups().ackTimeout(name, true).toMillis())
                .setIfAllFail(
                        toProto(own.waitsIfAllMessagesFail() && state.features().isOn(Feature.CONSUMER_BACKOFF)))
                .setPriorityFactor(own.effectivePriorityFactor())
                .setIfExpired(ifExpired(own))
                .setStartsAtEnd(own.startsAtTheEnd());
        info.setKeepFiltersMillis(own.filterRetention()
                .orElse(ConsumerGroupSettings.FILTER_RETENTION_DEFAULT)
                .toMillis());
        own.effectiveRetryDelays().forEach(delay -> info.addDelaysMillis(delay.toMillis()));
        own.pause()
                .ifPresent(
                        pause -> info.setPausedUntilMillis(pause.untilMillis()).setPauseReason(pause.reason()));
        info.setOwn(toConfigureRequest(own));
        if (state.features().isOn(Feature.MESSAGE_EXPIRY)) {
            // At a lower level, the defaults would erase the values of another broker group.
            info.getOwnBuilder().setPriorityFactor(info.getPriorityFactor()).setIfExpired(info.getIfExpired());
        }
        return info.build();
    }
}
