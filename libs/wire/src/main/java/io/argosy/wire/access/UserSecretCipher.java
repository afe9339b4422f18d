package io.argosy.wire.access;

import com.google.protobuf.ByteString;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.wire.auth.ClusterSecret;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;

/**
 * Encrypts and decrypts the users' secrets, which brokers need in plaintext to verify signatures. It uses envelope
 * encryption: a random data key encrypts the users' secrets, and the cluster secret encrypts (wraps) that key. Rotating
 * the cluster secret therefore requires only wrapping the key again.
 */
public final class UserSecretCipher {

    private static final String KEY_DERIVATION_LABEL = "keys of users";

    private final byte[] key;

    private UserSecretCipher(byte[] key) {
        this.key = key;
    }

    /**
     * Creates a cipher from the encrypted data key in the cluster settings. Returns empty if the settings hold no key
     * that the given cluster secret can decrypt.
     */
    public static Optional<UserSecretCipher> of(ClusterSettings settings, ClusterSecret secret) {
        List<byte[]> locks = secret.deriveKeys(KEY_DERIVATION_LABEL);
        return settings.getLockedKeysList().stream()
                .flatMap(locked ->
                        locks.stream().flatMap(lock -> AesGcmCipher.decrypt(lock, locked.toByteArray()).stream()))
                .findFirst()
                .map(UserSecretCipher::new);
    }

    /**
     * Creates a cipher with a new random key. The caller must store that key in the cluster settings, in the encrypted
     * form that {@link #wrapKey} returns.
     */
    public static UserSecretCipher withRandomKey(SecureRandom random) {
        byte[] key = new byte[AesGcmCipher.KEY_BYTES];
        random.nextBytes(key);
        return new UserSecretCipher(key);
    }

    /** Returns this cipher's key, encrypted once for each accepted cluster secret (two during a rotation). */
    public List<ByteString> wrapKey(ClusterSecret secret, SecureRandom random) {
        return secret.deriveKeys(KEY_DERIVATION_LABEL).stream()
                .map(lock -> ByteString.copyFrom(AesGcmCipher.encrypt(lock, key, random)))
                .toList();
    }

    /** Encrypts a user's secret for storage in the cluster settings. */
    public ByteString encrypt(byte[] userSecret, SecureRandom random) {
        return ByteString.copyFrom(AesGcmCipher.encrypt(key, userSecret, random));
    }

    /** Decrypts a user's secret. Returns empty if it was encrypted with another data key. */
    public Optional<byte[]> decrypt(ByteString sealed) {
        return AesGcmCipher.decrypt(key, sealed.toByteArray());
    }
}
