package io.argosy.cli.migrate.plan;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.FileErrorText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;

/** Writes the users' secrets to a directory, as files that only their owner can read. */
final class SecretFiles {

    private final Path directory;
    private int count;

    SecretFiles(Path directory) {
        this.directory = directory.toAbsolutePath().normalize();
    }

    Path directory() {
        return directory;
    }

    int count() {
        return count;
    }

    /**
     * Returns the absolute path, because the location of the printed file is unknown. It never replaces another secret.
     *
     * @param user a valid user name, which is also a valid file name
     */
    Path write(String user, String secret) {
        Path file = directory.resolve(user + ".secret");
        try {
            Files.createDirectories(directory, permissions("rwx------"));
            if (Files.exists(file)) {
                CommandFailure.rejectIfPresent(
                        !Files.readString(file).equals(secret),
                        file + " exists and holds another secret; delete it, or pass another --secrets-dir");
            } else {
                Files.writeString(Files.createFile(file, permissions("rw-------")), secret);
            }
        } catch (IOException e) {
            throw CommandFailure.failed(
                    "cannot write " + file + ": " + FileErrorText.describe(e) + "; pass another --secrets-dir");
        }
        count++;
        return file;
    }

    private FileAttribute<?>[] permissions(String text) {
        return directory.getFileSystem().supportedFileAttributeViews().contains("posix")
                ? new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(text))}
                : new FileAttribute<?>[0];
    }
}
