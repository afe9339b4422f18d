package io.argosy.server.session;

import io.grpc.Metadata;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/** Clients that send an access key: nothing checks it, and their owner should hear that. Thread-safe. */
final class AccessKeys {

    /** Of these it is known that they were named; a client that comes again after so many others is named again. */
    private static final int CLIENTS_MAX = 10_000;

    private static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

    /** Python signs without a key, too. */
    private static final Pattern WITH_KEY = Pattern.compile("Credential=[^,/\\s]");

    private final Set<String> named = Collections.synchronizedSet(Collections.newSetFromMap(new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Boolean> eldest) {
            return size() > CLIENTS_MAX;
        }
    }));

    /** @return whether the client sends a key and has not been named for that */
    boolean isNews(String clientId, Metadata headers) {
        String signed = headers.get(AUTHORIZATION);
        return signed != null && WITH_KEY.matcher(signed).find() && named.add(clientId);
    }
}
