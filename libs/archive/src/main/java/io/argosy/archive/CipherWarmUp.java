package io.argosy.archive;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Makes the JVM compile AES-GCM before it processes much data. The JVM uses the processor's AES instructions only in
 * methods that have been called thousands of times, and is about 50 times slower until then. With one call per 64 KiB
 * block, the first 200 MB would cost a new leader several CPU seconds. The same number of tiny calls takes 0.1 s.
 */
final class CipherWarmUp {

    /** Smaller objects do not justify the warm-up, for example in a short command or an idle broker group. */
    private static final int OBJECT_BYTES_MIN = 1 << 20;

    private static final int CALLS = 20_000;
    private static final int CALL_BYTES = 64;

    /** Static, because compiled code belongs to the whole process. */
    private static final AtomicBoolean started = new AtomicBoolean();

    private CipherWarmUp() {}

    /** Runs the warm-up if this is the first large object of the process. */
    static void before(long objectBytes) throws GeneralSecurityException {
        if (objectBytes < OBJECT_BYTES_MIN || started.getAndSet(true)) {
            return;
        }
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        SecretKeySpec throwawayKey = new SecretKeySpec(new byte[32], "AES");
        byte[] zeros = new byte[CALL_BYTES];
        for (int call = 0; call < CALLS; call++) {
            byte[] nonce = ByteBuffer.allocate(12).putInt(call).array();
            cipher.init(Cipher.ENCRYPT_MODE, throwawayKey, new GCMParameterSpec(128, nonce));
            cipher.updateAAD(zeros);
            cipher.doFinal(zeros);
        }
    }
}
