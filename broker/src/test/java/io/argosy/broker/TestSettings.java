package io.argosy.broker;

import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.command.TopicPermission;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.command.TopicType;
import java.util.Optional;
import java.util.OptionalInt;

/** Settings of consumer groups and topics in which only the given values are set. */
public final class TestSettings {

    private TestSettings() {}

    public static ConsumerGroupSettings groupWithMaxAttempts(int attempts) {
        return new ConsumerGroupSettings(Optional.of(attempts), Optional.empty(), Optional.empty(), Optional.empty());
    }

    public static ConsumerGroupSettings groupStartingAt(ConsumerGroupSettings.StartPosition start) {
        return new ConsumerGroupSettings(Optional.empty(), Optional.empty(), Optional.of(start), Optional.empty());
    }

    public static ConsumerGroupSettings pausedUntil(long millis, String reason) {
        var pause = new ConsumerGroupSettings.Pause(millis, reason);
        return new ConsumerGroupSettings(Optional.empty(), Optional.empty(), Optional.empty(), Optional.of(pause));
    }

    public static TopicSettings topic(
            Optional<TopicType> type, Optional<TopicPermission> permission, OptionalInt queues) {
        return new TopicSettings(Optional.empty(), Optional.empty(), type, permission, queues, OptionalInt.empty());
    }
}
