package io.argosy.raft.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.argosy.raft.storage.Disk.DiskFile;
import io.argosy.wire.testing.Host;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A full disk is told from a broken one in every language that the system speaks. */
class FullDiskDetectionTest {

    private static final Path DEV_FULL = Path.of("/dev/full");

    @TempDir
    private Path directory = Path.of(".");

    /** Writes to a device that is always full; prints what comes of it. */
    public static void main(String[] args) throws IOException {
        try (DiskFile file = new FileSystemDisk().open(DEV_FULL, false)) {
            file.write(new ByteBuffer[] {ByteBuffer.allocate(1)}, 1, 0);
        } catch (IOException e) {
            System.out.println(e);
        }
    }

    @Test
    void diskFullErrorTextIsLearnedAtRuntime() {
        DiskFullDetector german =
                new DiskFullDetector(Optional.of("Auf dem Gerät ist kein Speicherplatz mehr verfügbar"));

        assertThat(german.isDiskFull(new IOException("Auf dem Gerät ist kein Speicherplatz mehr verfügbar"), directory))
                .isTrue();
        assertThat(german.isDiskFull(
                        new FileSystemException("a file", null, "Auf dem Gerät ist kein Speicherplatz mehr verfügbar"),
                        directory))
                .isTrue();
        assertThat(german.isDiskFull(new IOException("Eingabe-/Ausgabefehler"), directory))
                .isFalse();
        assertThat(german.isDiskFull(new IOException((String) null), directory)).isFalse();
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void fullDiskIsDetectedInAGermanLocale() throws Exception {
        Host.assumeLinux("/dev/full");
        String output = run(
                germanEnvironment(),
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                FullDiskDetectionTest.class.getName());

        assumeTrue(
                !output.toLowerCase(Locale.ROOT).contains("no space left"),
                "needs the German messages of the C library (package libc-l10n)");
        assertThat(output).contains(DiskFullException.class.getName(), DEV_FULL.toString());
    }

    /** The locale is made here: few machines have more than their own. */
    private Map<String, String> germanEnvironment() throws Exception {
        assumeTrue(
                Files.exists(Path.of("/usr/share/i18n/locales/de_DE")),
                "needs the locale source de_DE (package locales)");
        // Compiling a UTF-8 locale takes seconds.
        String charset = LongRun.ENABLED ? "UTF-8" : "ISO-8859-1";
        String locale = "de_DE." + charset;
        run(
                Map.of(),
                "localedef",
                "-i",
                "de_DE",
                "-f",
                charset,
                directory.resolve(locale).toString());
        return Map.of("LOCPATH", directory.toString(), "LC_ALL", locale);
    }

    private static String run(Map<String, String> environment, String... command) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(new ArrayList<>(List.of(command))).redirectErrorStream(true);
        builder.environment().putAll(environment);
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        process.waitFor();
        return output;
    }
}
