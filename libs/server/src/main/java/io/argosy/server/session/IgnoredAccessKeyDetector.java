package io.argosy.server.session;

import io.argosy.wire.protocol.ClientHeaders;
import io.grpc.Metadata;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/** Detects clients that send an access key while access control is off, to warn once per client. Thread-safe. */
final class IgnoredAccessKeyDetector {

    /** The maximum number of remembered client IDs. An evicted client causes another warning. */
    private static final int CLIENTS_MAX = 10_000;

    /**
     * Matches an authorization header with a nonempty access key. The header's presence is not enough, because
     * RocketMQ's Python client sends it even when it has no key.
     */
    private static final Pattern ACCESS_KEY_HEADER = Pattern.compile("Credential=[^,/\\s]");

    private final Set<String> reportedClients =
            Collections.synchronizedSet(Collections.newSetFromMap(new LinkedHashMap<>() {
                @Override
                protected boolean removeEldestEntry(Map.Entry<String, Boolean> eldest) {
                    return size() > CLIENTS_MAX;
                }
            }));

    /** Returns whether the client sends an access key and no warning has been logged for it yet. */
    boolean shouldWarn(String clientId, Metadata headers) {
        String signed = headers.get(ClientHeaders.AUTHORIZATION);
        return signed != null && ACCESS_KEY_HEADER.matcher(signed).find() && reportedClients.add(clientId);
    }
}
