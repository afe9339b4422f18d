package io.argosy.cli.backup;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.FileErrorText;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.archive.ArchiveKeys;
import io.argosy.cli.output.OfflineCommand;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code argosy backup keygen}: generates a key file for backup encryption. */
@Command(
        name = "keygen",
        description = {
            "Generates a key file that encrypts backups with AES-256-GCM.",
            "Only the current user can read the file. Copy it to every broker, and set 'backup.keyFile' to its path."
                    + " Keep a copy at another site: without the key, nothing can be restored."
        },
        footer = "argosy backup keygen backup.key")
final class BackupKeygenCommand extends OfflineCommand implements Runnable {

    @Parameters(paramLabel = "FILE", description = "File to write the key to. It must not exist yet")
    private Path file = Path.of("");

    @Override
    public void run() {
        String keyId;
        try {
            String key = ArchiveKeys.generate(new SecureRandom());
            keyId = ArchiveKeys.parse(key, file.toString()).newestKeyId();
            writeKeyFile("# Argosy backup key " + keyId + "\n" + key + "\n");
        } catch (FileAlreadyExistsException e) {
            throw CommandFailure.usage(file + " already exists and may hold the key of a backup: choose another file");
        } catch (IOException e) {
            throw CommandFailure.failed("cannot write " + file + ": " + FileErrorText.describe(e));
        }
        outputOptions.printOneLineResult(
                "BackupKey",
                JsonDocuments.newObject()
                        .put("file", file.toAbsolutePath().toString())
                        .put("keyId", keyId),
                "backup.keyFile: " + file.toAbsolutePath());
        outputOptions.printNote("Keep a copy of this file at another site. Without it, the backup cannot be restored.");
    }

    private void writeKeyFile(String text) throws IOException {
        if (file.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            Files.createFile(file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        } else {
            Files.createFile(file);
        }
        try {
            Files.writeString(file, text, StandardOpenOption.WRITE, StandardOpenOption.SYNC);
        } catch (IOException e) {
            Files.delete(file);
            throw e;
        }
    }
}
