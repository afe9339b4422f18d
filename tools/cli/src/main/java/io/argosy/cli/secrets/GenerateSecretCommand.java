package io.argosy.cli.secrets;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.FileErrorText;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.cli.output.OfflineCommand;
import io.argosy.wire.auth.ClusterSecret;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.security.SecureRandom;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code argosy cluster secret}: generates a new cluster secret file. */
@Command(
        name = "secret",
        description = {
            "Generates a cluster secret, which all servers and operators of one cluster share.",
            "Only the current user can read the file. Copy it to every server, and set 'secretFile' to its path."
        },
        footer = "argosy cluster secret --new cluster.secret")
public final class GenerateSecretCommand extends OfflineCommand implements Runnable {

    @Option(
            names = "--new",
            required = true,
            paramLabel = "FILE",
            description = "File to write the secret to. It must not exist yet")
    private Path file = Path.of("");

    @Override
    public void run() {
        try {
            ClusterSecret.generateFile(file, new SecureRandom());
        } catch (FileAlreadyExistsException e) {
            throw CommandFailure.usage(
                    file + " already exists and may hold the secret of a running cluster: choose another file");
        } catch (IOException e) {
            throw CommandFailure.failed("cannot write " + file + ": " + FileErrorText.describe(e));
        }
        outputOptions.printOneLineResult(
                "ClusterSecret",
                JsonDocuments.newObject().put("file", file.toAbsolutePath().toString()),
                "secretFile: " + file.toAbsolutePath());
    }
}
