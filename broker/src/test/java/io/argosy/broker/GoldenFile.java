package io.argosy.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.function.Predicate;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/** @param name the path of a zip file in the resource directory {@code golden}, without its extension */
record GoldenFile(String name) {

    /** The entry with the time at which the file was written. Files below level 22 lack it. */
    static final String WRITTEN_AT = "expected/written-at.txt";

    void unzip(Path directory, Predicate<String> fileNames) throws IOException {
        try (ZipFile zip = open()) {
            for (ZipEntry entry :
                    zip.stream().filter(each -> fileNames.test(each.getName())).toList()) {
                Path file = directory.resolve(entry.getName());
                Files.createDirectories(file.resolveSibling(""));
                Files.copy(zip.getInputStream(entry), file, StandardCopyOption.REPLACE_EXISTING);
            }
        }
    }

    Instant writtenAt() {
        try (ZipFile zip = open()) {
            return Instant.parse(
                    new String(zip.getInputStream(zip.getEntry(WRITTEN_AT)).readAllBytes(), UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private ZipFile open() throws IOException {
        URL resource = requireNonNull(GoldenFile.class.getResource("/golden/" + name + ".zip"), name);
        return new ZipFile(Path.of(URI.create(resource.toString())).toFile());
    }
}
