package io.argosy.server.config;

import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The declaration of a configuration key, from which its YAML name, environment variable, flag and documentation are
 * derived.
 *
 * @param name the dotted name with camelCase parts, such as {@code raft.electionMin}
 * @param defaultValue the default, or empty if the key is required
 * @param description a one-line description, including the effect of values that are too small or too large
 * @param formerName the name in older versions, which is still accepted but not documented
 */
public record ConfigKey<T>(
        String name,
        ConfigValueType<T> type,
        Optional<T> defaultValue,
        String description,
        Optional<String> formerName) {

    private static final Pattern NAME_PATTERN = Pattern.compile("[a-z][a-zA-Z0-9]*(\\.[a-z][a-zA-Z0-9]*)*");
    private static final Pattern CAMEL_CASE_BOUNDARY = Pattern.compile("([a-z0-9])([A-Z])");

    public ConfigKey {
        if (!NAME_PATTERN.matcher(name).matches()) {
            throw new IllegalArgumentException("bad key name " + name);
        }
    }

    public static <T> ConfigKey<T> of(String name, ConfigValueType<T> type, T defaultValue, String doc) {
        return new ConfigKey<>(name, type, Optional.of(defaultValue), doc, Optional.empty());
    }

    public static <T> ConfigKey<T> required(String name, ConfigValueType<T> type, String doc) {
        return new ConfigKey<>(name, type, Optional.empty(), doc, Optional.empty());
    }

    public ConfigKey<T> withFormerName(String former) {
        return new ConfigKey<>(name, type, defaultValue, description, Optional.of(former));
    }

    /** Returns the environment variable name, such as {@code ARGOSY_RAFT_ELECTION_MIN} for {@code raft.electionMin}. */
    public String envVariable() {
        return envVariable(name);
    }

    /** Returns the environment variable of the key with this name. */
    public static String envVariable(String name) {
        return ConfigSources.ENV_PREFIX
                + CAMEL_CASE_BOUNDARY
                        .matcher(name)
                        .replaceAll("$1_$2")
                        .replace('.', '_')
                        .toUpperCase(Locale.ROOT);
    }

    /** Returns the default value as it would be written in a configuration file, or empty if the key is required. */
    public Optional<String> defaultText() {
        return defaultValue.map(type::write);
    }
}
