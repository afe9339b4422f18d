package io.argosy.wire.access;

import com.google.protobuf.ByteString;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.wire.auth.ClusterSecret;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;

/**
 * Encrypts and decrypts the users' secrets, which brokers need in plaintext to verify signatures. The data key is
 * random and is stored in the cluster settings, wrapped with the cluster secret. Rotating the cluster secret therefore
 * does not change the users' secrets.
 */
public final class SecretKeeper {

    private static final String PURPOSE = "keys of users";

    private final byte[] key;

    private SecretKeeper(byte[] key) {
        this.key = key;
    }

    /** Unwraps the data key. Returns empty if the settings hold no key that this cluster secret can decrypt. */
    public static Optional<SecretKeeper> of(ClusterSettings settings, ClusterSecret secret) {
        List<byte[]> locks = secret.derive(PURPOSE);
        return settings.getLockedKeysList().stream()
                .flatMap(locked -> locks.stream().flatMap(lock -> Sealed.open(lock, locked.toByteArray()).stream()))
                .findFirst()
                .map(SecretKeeper::new);
    }

    /** Generates a new data key. The caller must store the result of {@link #lockedWith} in the cluster settings. */
    public static SecretKeeper fresh(SecureRandom random) {
        byte[] key = new byte[Sealed.KEY_BYTES];
        random.nextBytes(key);
        return new SecretKeeper(key);
    }

    /** Returns the data key wrapped once with each cluster secret. There are two cluster secrets during a rotation. */
    public List<ByteString> lockedWith(ClusterSecret secret, SecureRandom random) {
        return secret.derive(PURPOSE).stream()
                .map(lock -> ByteString.copyFrom(Sealed.seal(lock, key, random)))
                .toList();
    }

    /** Encrypts a user's secret for storage in the cluster settings. */
    public ByteString seal(byte[] userSecret, SecureRandom random) {
        return ByteString.copyFrom(Sealed.seal(key, userSecret, random));
    }

    /** Decrypts a user's secret. Returns empty if it was encrypted with another data key. */
    public Optional<byte[]> open(ByteString sealed) {
        return Sealed.open(key, sealed.toByteArray());
    }
}
