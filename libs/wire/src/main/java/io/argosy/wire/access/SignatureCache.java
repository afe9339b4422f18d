package io.argosy.wire.access;

import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches the results of signature verification. RocketMQ gRPC clients sign a date in whole seconds, so a client's
 * requests within one second share a signature and need only one check. The cache is a fixed-size array indexed by
 * hash, in which a new entry overwrites a colliding one. Thread-safe.
 */
final class SignatureCache {

    private static final int SLOTS = 256;

    private record CachedResult(String authorization, String signedText, AuthenticationResult identity) {
        boolean matches(String otherAuthorization, String otherSigned) {
            return authorization.equals(otherAuthorization) && signedText.equals(otherSigned);
        }
    }

    private final AtomicReferenceArray<@Nullable CachedResult> cachedResults = new AtomicReferenceArray<>(SLOTS);

    AuthenticationResult getOrAuthenticate(String authorization, String signed, Supplier<AuthenticationResult> check) {
        int place = Math.floorMod(authorization.hashCode(), SLOTS);
        CachedResult before = cachedResults.get(place);
        if (before != null && before.matches(authorization, signed)) {
            return before.identity;
        }
        AuthenticationResult identity = check.get();
        cachedResults.set(place, new CachedResult(authorization, signed, identity));
        return identity;
    }
}
