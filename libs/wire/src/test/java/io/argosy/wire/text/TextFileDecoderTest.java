package io.argosy.wire.text;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.wire.access.UserSecretFile;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.tls.CertificateAuthority;
import io.argosy.wire.tls.PemCodec;
import io.argosy.wire.tls.PemFiles;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each kind of file with a secret, as editors and shells save it. */
final class TextFileDecoderTest {

    private static final String OLD_SECRET = "b7ad6b7169203331";
    private static final String NEW_SECRET = "0af7651916cd43dd";

    @TempDir
    private Path directory;

    private Path save(String text, Charset charset, boolean marked) throws IOException {
        return Files.writeString(
                Files.createTempFile(directory, "", ""),
                (marked ? "\uFEFF" : "") + text.replace("\n", "\r\n"),
                charset);
    }

    private static byte[] keyOf(byte[] secret) {
        return ClusterSecret.of(secret).deriveKeys("x").get(0);
    }

    @ParameterizedTest
    @CsvSource({"UTF-8,false", "UTF-8,true", "UTF-16LE,true", "UTF-16LE,false", "UTF-16BE,true", "UTF-16BE,false"})
    void secretAndPemFilesAreReadRegardlessOfEncodingAndByteOrderMark(Charset charset, boolean marked)
            throws Exception {
        SecureRandom random = new SecureRandom();
        Duration day = Duration.ofDays(1);
        CertificateAuthority.IssuedCertificate issued = CertificateAuthority.create(Instant.now(), day, random)
                .issueForServer("broker-1", Instant.now(), day, random);

        assertThat(UserSecretFile.read(save("grün-42\n", charset, marked))).isEqualTo("grün-42");
        assertThat(UserSecretFile.read(save("{\n\"secret\" : \"a1\"\n}\n", charset, marked)))
                .isEqualTo("a1");
        assertThat(UserSecretFile.read(save("access key  a\nsecret key  a1   (shown only now)\n", charset, marked)))
                .isEqualTo("a1");
        assertThat(ClusterSecret.load(save(OLD_SECRET + "\n---\n" + NEW_SECRET + "\n", charset, marked))
                        .deriveKeys("x"))
                .endsWith(keyOf(OLD_SECRET.getBytes(UTF_8)), keyOf(NEW_SECRET.getBytes(UTF_8)));
        assertThat(new PemFiles(
                                save(PemCodec.of(issued.certificate()), charset, marked),
                                save(PemCodec.of(issued.key()), charset, marked))
                        .read()
                        .chain())
                .containsExactly(issued.certificate());
    }

    /** A cluster that has run with such a file is updated replica by replica, and opens the secrets of its users. */
    @Test
    void clusterKeyIsStillDerivedFromRawFileBytesForBackwardCompatibility() throws IOException {
        for (Path file :
                new Path[] {save(OLD_SECRET, UTF_8, true), save("8 digits", Charset.forName("UTF-16LE"), true)}) {
            assertThat(ClusterSecret.load(file).deriveKeys("x").get(0)).isEqualTo(keyOf(Files.readAllBytes(file)));
        }
    }

    /** As the guide for another cluster secret does it. */
    @ParameterizedTest
    @CsvSource({"UTF-8,true", "UTF-16LE,true", "UTF-16LE,false", "UTF-16BE,true", "UTF-16BE,false"})
    void secretAppendedByAShellIsReadInAnyFileEncoding(Charset charset, boolean marked) throws IOException {
        Path file = save(OLD_SECRET + "\n", charset, marked);
        List<byte[]> before = ClusterSecret.load(file).deriveKeys("x");

        Files.writeString(file, "\n---\n" + NEW_SECRET + "\n", StandardOpenOption.APPEND);

        assertThat(ClusterSecret.load(file).deriveKeys("x"))
                .containsExactly(before.get(0), keyOf(OLD_SECRET.getBytes(UTF_8)), keyOf(NEW_SECRET.getBytes(UTF_8)));
    }

    @Test
    void randomBytesWithAByteOrderMarkAreNotText() {
        Random random = new Random(1);
        for (int i = 0; i < 10_000; i++) {
            byte[] secret = new byte[ClusterSecret.BYTES_MIN];
            random.nextBytes(secret);
            secret[i % 2] = (byte) 0xFF;
            secret[1 - i % 2] = (byte) 0xFE;

            assertThat(TextFileDecoder.toUtf8(secret)).isEqualTo(secret);
        }
    }

    @Test
    void unsupportedEncodingIsRejectedWithAReason() throws IOException {
        for (Path file :
                new Path[] {save("grün-42", ISO_8859_1, false), save("a1", Charset.forName("UTF-32"), false)}) {
            assertThatThrownBy(() -> UserSecretFile.read(file)).hasMessageContaining("not UTF-8 text");
        }
    }
}
