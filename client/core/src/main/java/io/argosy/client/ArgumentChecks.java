package io.argosy.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.proto.v2.Code;
import io.argosy.wire.name.MessageAttributeRules;
import io.argosy.wire.name.ResourceNames;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;

/** Validates options, topic names and consumer group names. */
final class ArgumentChecks {

    private ArgumentChecks() {}

    /**
     * Returns the topic name, or throws if it is invalid. Checking in the client gives the caller an exception;
     * otherwise a background task would only log the server's rejection on every retry.
     */
    static String requireValidTopic(String name) {
        return requireValidName(name, ResourceNames.topicNameError(name), Code.ILLEGAL_TOPIC);
    }

    /** Returns the consumer group name, or throws if it is invalid. */
    static String requireValidGroup(String name) {
        return requireValidName(name, ResourceNames.groupNameError(name), Code.ILLEGAL_CONSUMER_GROUP);
    }

    private static String requireValidName(String name, Optional<String> problem, Code code) {
        if (problem.isPresent()) {
            throw new ArgosyException.Refused("'" + name + "' is not a valid name: " + problem.get(), code.getNumber());
        }
        return name;
    }

    /** Returns true if both settings have a value, and false if both are blank. Throws if only one is blank. */
    static boolean checkBothOrNeitherSet(String first, String firstName, String second, String secondName) {
        if (first.isBlank() != second.isBlank()) {
            throw new IllegalArgumentException((first.isBlank() ? firstName : secondName) + " is empty; set both "
                    + firstName + " and " + secondName + ", or neither");
        }
        return !first.isBlank();
    }

    /** Returns the value, or throws if a request header cannot carry it. */
    static String requireHeaderValue(String value, String name) {
        if (MessageAttributeRules.hasControlCharacter(value)) {
            throw new IllegalArgumentException(name + " must not contain a line break or another control character");
        }
        return value;
    }

    static Duration requirePositive(Duration value, String name) {
        if (value.isNegative() || value.isZero()) {
            throw new IllegalArgumentException(name + " must be more than 0, not " + value);
        }
        return value;
    }

    static Duration requireNonNegative(Duration value, String name) {
        if (Objects.requireNonNull(value, name).isNegative()) {
            throw new IllegalArgumentException(name + " must not be negative: " + value);
        }
        return value;
    }

    static int requireInRange(int value, int min, int max, String name) {
        return (int) requireInRange((long) value, min, max, name);
    }

    static long requireInRange(long value, long min, long max, String name) {
        if (value < min || value > max) {
            throw new IllegalArgumentException(name + " must be within " + min + ".." + max + ", not " + value);
        }
        return value;
    }

    /** Also rejects unpaired surrogates, because different identifiers would be equal once they are encoded. */
    static String requireIdentifier(String value, String name) {
        byte[] bytes = value.getBytes(UTF_8);
        if (value.isBlank()
                || bytes.length > 255
                || MessageAttributeRules.hasControlCharacter(value)
                || !new String(bytes, UTF_8).equals(value)) {
            throw new IllegalArgumentException(
                    name + " must be 1 to 255 bytes of UTF-8, not blank and without control characters");
        }
        return value;
    }
}
