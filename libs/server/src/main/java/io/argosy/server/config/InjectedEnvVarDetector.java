package io.argosy.server.config;

import java.util.regex.Pattern;

/**
 * Recognizes the service discovery variables that Kubernetes and Docker links inject, so that they are not mistaken for
 * settings. For example, a service named {@code argosy-client} produces {@code ARGOSY_CLIENT_PORT=tcp://10.0.0.7:10911}
 * and six more.
 */
final class InjectedEnvVarDetector {

    private static final Pattern SERVICE_VARIABLE_NAME_PATTERN =
            Pattern.compile(".*_SERVICE_(HOST|PORT(_.*)?)|.*_PORT_[0-9]+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?");
    private static final Pattern SERVICE_ADDRESS_PATTERN = Pattern.compile("(tcp|udp|sctp)://.*");

    private InjectedEnvVarDetector() {}

    /**
     * Returns whether Kubernetes or Docker injected this environment variable for service discovery. The name alone
     * does not always show that, because an Argosy setting may also end in {@code _PORT}. Such a variable counts as
     * injected if its value is a URL.
     */
    static boolean isServiceDiscoveryVariable(String name, String value) {
        return SERVICE_VARIABLE_NAME_PATTERN.matcher(name).matches()
                || (name.endsWith("_PORT")
                        && SERVICE_ADDRESS_PATTERN.matcher(value).matches());
    }
}
