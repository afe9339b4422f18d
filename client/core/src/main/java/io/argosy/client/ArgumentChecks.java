package io.argosy.client;

import io.argosy.proto.v2.Code;
import io.argosy.wire.name.ResourceNames;
import java.time.Duration;
import java.util.Optional;

/** Validates option ranges, topic names and consumer group names. */
final class ArgumentChecks {

    private ArgumentChecks() {}

    /**
     * Returns the topic name, or throws if it is invalid. Checking in the client gives the caller an exception;
     * otherwise a background task would only log the server's rejection on every retry.
     */
    static String topic(String name) {
        return legal(name, ResourceNames.topicProblem(name), Code.ILLEGAL_TOPIC);
    }

    /** Returns the consumer group name, or throws if it is invalid. */
    static String group(String name) {
        return legal(name, ResourceNames.groupProblem(name), Code.ILLEGAL_CONSUMER_GROUP);
    }

    private static String legal(String name, Optional<String> problem, Code code) {
        if (problem.isPresent()) {
            throw new ArgosyException.Refused("'" + name + "' is not a valid name: " + problem.get(), code.getNumber());
        }
        return name;
    }

    static Duration positive(Duration value, String name) {
        if (value.isNegative() || value.isZero()) {
            throw new IllegalArgumentException(name + " must be more than 0, not " + value);
        }
        return value;
    }

    static Duration notNegative(Duration value, String name) {
        if (value.isNegative()) {
            throw new IllegalArgumentException(name + " must not be negative: " + value);
        }
        return value;
    }

    static int within(int value, int min, int max, String name) {
        return (int) within((long) value, min, max, name);
    }

    static long within(long value, long min, long max, String name) {
        if (value < min || value > max) {
            throw new IllegalArgumentException(name + " must be within " + min + ".." + max + ", not " + value);
        }
        return value;
    }
}
