package io.argosy.archive;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Triggers JIT compilation of AES-GCM before much backup data is encrypted. The JVM uses the processor's AES
 * instructions only in methods that have been called thousands of times, and is about 50 times slower until then. Real
 * data makes only one call per 64 KiB, so the first 200 MB would cost a new leader several CPU seconds. This class
 * makes the same number of calls with tiny inputs, which takes 0.1 s.
 */
final class CipherWarmUp {

    /**
     * The smallest backup object that triggers the JIT warm-up of the cipher. A process with only smaller objects, such
     * as a short command or an idle broker, would not benefit.
     */
    private static final int OBJECT_BYTES_MIN = 1 << 20;

    private static final int ITERATIONS = 20_000;
    private static final int BYTES_PER_CIPHER_CALL = 64;

    /** Static, because compiled code belongs to the whole process. */
    private static final AtomicBoolean started = new AtomicBoolean();

    private CipherWarmUp() {}

    /** Runs the warm-up if this is the first large object of the process. */
    static void warmUpIfNeeded(long objectBytes) throws GeneralSecurityException {
        if (objectBytes < OBJECT_BYTES_MIN || started.getAndSet(true)) {
            return;
        }
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        SecretKeySpec throwawayKey = new SecretKeySpec(new byte[32], "AES");
        byte[] zeros = new byte[BYTES_PER_CIPHER_CALL];
        for (int call = 0; call < ITERATIONS; call++) {
            byte[] nonce = ByteBuffer.allocate(12).putInt(call).array();
            cipher.init(Cipher.ENCRYPT_MODE, throwawayKey, new GCMParameterSpec(128, nonce));
            cipher.updateAAD(zeros);
            cipher.doFinal(zeros);
        }
    }
}
