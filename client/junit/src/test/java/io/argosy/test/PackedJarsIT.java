package io.argosy.test;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.client.ArgosyClient;
import io.argosy.client.Compression;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The two jars that applications get. The POM puts them on the class path, in place of the modules. */
@ArgosyTest
final class PackedJarsIT {

    private static final String LICENCE_FILE_REGEX = "META-INF/(LICENSE|NOTICE|THIRD-PARTY|license/).*";

    @ParameterizedTest
    @CsvSource({"io.argosy.client.ArgosyClient, client", "io.argosy.test.ArgosyCluster, test"})
    void noPackedFileCanClashWithAnApplicationFile(Class<?> member, String name) throws Exception {
        try (ZipFile jar = jarOf(member)) {
            assertThat(fileNamesIn(jar))
                    .filteredOn(file -> !file.startsWith("io/argosy/" + name + "/"))
                    .filteredOn(file -> !file.startsWith("io/argosy/shaded/" + name + "/"))
                    .filteredOn(file -> !file.startsWith("META-INF/services/io.argosy.shaded." + name + "."))
                    .filteredOn(file -> !file.matches(LICENCE_FILE_REGEX))
                    // Spring reads that of each jar.
                    .filteredOn(file -> !file.equals("META-INF/spring.factories"))
                    .containsExactly("META-INF/MANIFEST.MF");
        }
    }

    @ParameterizedTest
    @CsvSource({"io.argosy.client.ArgosyClient, client", "io.argosy.test.ArgosyCluster, test"})
    void eachPackedLibraryIsReportedWithItsLicence(Class<?> member, String name) throws Exception {
        String shaded = "io/argosy/shaded/" + name + "/";
        try (ZipFile jar = jarOf(member)) {
            List<String> named = readEntryText(jar, "META-INF/THIRD-PARTY.txt")
                    .lines()
                    .filter(line -> line.matches(" {2}\\w+\\.\\S+ .*"))
                    .map(line -> shaded + line.strip().split(" ", 2)[0].replace('.', '/') + "/")
                    .toList();

            assertThat(fileNamesIn(jar))
                    .filteredOn(file -> file.startsWith(shaded) && !file.startsWith(shaded + "io/argosy/"))
                    .isNotEmpty()
                    .filteredOn(file -> named.stream().noneMatch(file::startsWith))
                    .isEmpty();
            assertThat(readEntryText(jar, "META-INF/LICENSE")).contains("Apache License");
            assertThat(readEntryText(jar, "META-INF/NOTICE.txt")).contains("The Netty Project");
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {ArgosyClient.class, ArgosyCluster.class})
    void awsSdkIsNotPacked(Class<?> member) throws Exception {
        try (ZipFile jar = jarOf(member)) {
            assertThat(fileNamesIn(jar))
                    .isNotEmpty()
                    .noneMatch(file -> file.contains("awssdk") || file.contains("archive/s3"));
        }
    }

    /** TLS and LZ4 find classes by their names, and have lost their native libraries. */
    @ParameterizedTest
    @EnumSource(Compression.class)
    void everyCompressionCodecWorksOverTls(Compression how, ArgosyCluster cluster) {
        String body = "again and again ".repeat(100);
        try (ArgosyClient client = cluster.client()
                        .requestTimeout(Duration.ofSeconds(60))
                        .tlsInsecure()
                        .build();
                Producer producer = client.producer().compression(how).build()) {
            producer.send(Message.of("packed-" + how, body.getBytes(UTF_8)));
        }

        assertThat(cluster.bodies("packed-" + how)).containsExactly(body);
    }

    @Test
    void serversLogToAFile() throws IOException {
        Path log = Path.of("target", "argosy-test-" + ProcessHandle.current().pid() + ".log");

        assertThat(Files.readString(log)).containsPattern("Z INFO \\[.*] \\w+ .*term=\\d");
    }

    @Test
    void sampleProjectHasAnIdenticalCopyOfOrdersTest() throws IOException {
        assertThat(Files.readString(Path.of("src/it/first/src/test/java/shop/OrdersTest.java")))
                .endsWith(readTestClassSource(Path.of("src/test/java/io/argosy/test/OrdersTest.java")));
    }

    private static String readTestClassSource(Path source) throws IOException {
        String text = Files.readString(source);
        return text.substring(text.indexOf("@ArgosyTest"));
    }

    private static ZipFile jarOf(Class<?> member) throws IOException, URISyntaxException {
        return new ZipFile(new File(
                member.getProtectionDomain().getCodeSource().getLocation().toURI()));
    }

    private static List<String> fileNamesIn(ZipFile jar) {
        return jar.stream()
                .filter(entry -> !entry.isDirectory())
                .map(ZipEntry::getName)
                .toList();
    }

    private static String readEntryText(ZipFile jar, String file) throws IOException {
        try (InputStream in = jar.getInputStream(jar.getEntry(file))) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }
}
