package io.argosy.broker;

import io.argosy.server.config.ServerArguments;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reads a broker's configuration for tools that run beside the broker. */
public final class BrokerConfigFile {

    private BrokerConfigFile() {}

    /**
     * Returns the configuration that a broker would have with this file and these environment variables.
     *
     * @throws io.argosy.server.config.ConfigException if the configuration is invalid
     */
    public static BrokerConfig read(Optional<Path> file, Map<String, String> environment) {
        return BrokerConfigKeys.configOf(
                new ServerArguments(file, List.of(), true, false, false).load(BrokerConfigKeys.ALL, environment));
    }
}
