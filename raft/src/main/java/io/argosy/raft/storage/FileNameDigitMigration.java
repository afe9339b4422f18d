package io.argosy.raft.storage;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renames files whose numbers use non-ASCII digits. Older versions formatted file names with the locale's digits, such
 * as Persian ones. After a locale change, such files would sort incorrectly and could not be found by name.
 */
public final class FileNameDigitMigration {

    private static final Logger log = LoggerFactory.getLogger(FileNameDigitMigration.class);

    private static final Pattern NUMBERED_FILE = Pattern.compile("[0-9]{10,}\\.(log|index|spare|filters)(\\.tmp)?");

    private FileNameDigitMigration() {}

    /**
     * Renames the files whose names contain non-ASCII digits to use ASCII digits. Must run before anything reads the
     * directory, and can be repeated after a crash.
     *
     * @throws CorruptStoreException if a segment exists under both forms of its name, because only one of the two files
     *     belongs to the log
     */
    public static void migrate(Disk disk, Path directory) throws IOException {
        List<String> names = disk.list(directory);
        Set<String> taken = new HashSet<>(names);
        boolean changed = false;
        for (String name : names) {
            String plain = toAsciiDigits(name);
            if (plain.equals(name) || !NUMBERED_FILE.matcher(plain).matches()) {
                continue;
            }
            Path from = path(directory, name);
            if (taken.add(plain)) {
                disk.rename(from, directory.resolve(plain));
            } else if (plain.endsWith(LogSegment.SUFFIX)) {
                throw new CorruptStoreException(directory.resolve(plain)
                        + " exists twice, once with non-ASCII digits in its name: move the older file out of the"
                        + " directory, then start again");
            } else {
                disk.delete(from); // Drop the duplicate: files other than segments can be rebuilt from the log.
            }
            changed = true;
        }
        if (changed) {
            disk.syncDirectory(directory);
            log.info("renamed files whose names contained non-ASCII digits directory={}", directory);
        }
    }

    private static String toAsciiDigits(String name) {
        StringBuilder plain = new StringBuilder(name.length());
        name.codePoints().forEach(one -> {
            if (Character.isDigit(one)) {
                plain.append(Character.digit(one, 10));
            } else {
                plain.appendCodePoint(one);
            }
        });
        return plain.toString();
    }

    /** Resolves a name through a URI, because {@link Path#resolve} rejects characters that the locale cannot encode. */
    private static Path path(Path directory, String name) {
        String parent = directory.toUri().toString();
        return Path.of(URI.create(
                parent + (parent.endsWith("/") ? "" : "/") + URLEncoder.encode(name, StandardCharsets.UTF_8)));
    }
}
