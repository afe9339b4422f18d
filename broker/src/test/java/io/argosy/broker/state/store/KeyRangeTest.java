package io.argosy.broker.state.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;

/** Compares the list of stored keys with the code that uses it, and with the rows that each release has written. */
final class KeyRangeTest {

    private static final Path GOLDEN_DIRECTORY = Path.of("src/test/resources/golden");
    private static final List<KeyRange> RANGES = List.of(KeyRange.values());
    private static final HexFormat HEX = HexFormat.of();

    private record StoredKey(String family, String hex) {

        boolean isIn(KeyRange range) {
            byte[] key = HEX.parseHex(hex);
            return family.equals(range.family().label())
                    && Arrays.compareUnsigned(range.start(), key) <= 0
                    && Arrays.compareUnsigned(key, range.end()) < 0;
        }
    }

    /** Of two ranges that overlap, one contains the start of the other. */
    @Test
    void noRangesOverlap() {
        for (KeyRange range : RANGES) {
            var start = new StoredKey(range.family().label(), HEX.formatHex(range.start()));

            assertThat(RANGES).filteredOn(start::isIn).containsExactly(range);
        }
    }

    @Test
    void eachRangeIsUsedOnlyByItsOwner() {
        JavaClass list = new ClassFileImporter()
                .importPath("target/classes/io/argosy/broker/state")
                .get(KeyRange.class);

        for (KeyRange range : RANGES) {
            assertThat(list.getField(range.name()).getAccessesToSelf())
                    .map(access -> access.getOriginOwner().getName().replaceAll(".*[.]|[$].*", ""))
                    .as("classes that use %s", range)
                    .containsOnly(list.getSimpleName(), range.owner());
        }
    }

    @Test
    void everyGoldenRowIsInARangeOfItsLevelAndEveryRangeHasAGoldenRow() throws IOException {
        Set<KeyRange> withoutRow = EnumSet.allOf(KeyRange.class);
        try (Stream<Path> files = Files.walk(GOLDEN_DIRECTORY)) {
            for (Path zip :
                    files.filter(file -> file.toString().endsWith(".zip")).toList()) {
                int level = Integer.parseInt(zip.toString().replaceFirst(".*level-(\\d+).*", "$1"));
                for (StoredKey key : keysOf(zip)) {
                    List<KeyRange> ranges = RANGES.stream()
                            .filter(range -> range.level() <= level && key.isIn(range))
                            .toList();
                    assertThat(ranges).as("ranges of %s in %s", key, zip).hasSize(1);
                    withoutRow.remove(ranges.get(0));
                }
            }
        }
        assertThat(withoutRow).as("ranges without a golden row").isEmpty();
    }

    /** Reads the recorded rows, which {@code GoldenDataDirectoriesTest} compares with the stores. */
    private static Set<StoredKey> keysOf(Path file) throws IOException {
        Set<StoredKey> keys = new HashSet<>();
        try (ZipFile zip = new ZipFile(file.toFile())) {
            for (ZipEntry entry : zip.stream().toList()) {
                if (entry.getName().matches("expected/(rows|replayed).*")) {
                    new String(zip.getInputStream(entry).readAllBytes(), UTF_8)
                            .lines()
                            .filter(line -> !line.isEmpty())
                            .map(line -> line.split(" ", 3))
                            .forEach(row -> keys.add(new StoredKey(row[0], row[1])));
                }
            }
        }
        return keys;
    }
}
