package io.argosy.cli.migrate;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.FileErrorText;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.cli.migrate.QueueCopy.Origin;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option that decides about a message that cannot be copied. Thread-safe. */
final class SkipPolicy {

    @Option(
            names = "--skip",
            paramLabel = "FILE",
            description =
                    "Omit messages that are damaged, missing or invalid in Argosy, and append them to this file as lines of"
                            + " JSON. Without this option, such a message stops its queue")
    private @Nullable Path file;

    private final LongAdder count = new LongAdder();

    /** Returns the number of messages that this process has skipped. */
    long count() {
        return count.sum();
    }

    boolean isEnabled() {
        return file != null;
    }

    /** Creates no file. */
    void requireWritableFile() {
        if (file != null) {
            Path tested = Files.exists(file) ? file : file.toAbsolutePath().resolveSibling(".");
            CommandFailure.throwUsageErrorIf(
                    Files.isDirectory(file) || !Files.isWritable(tested),
                    "cannot write --skip " + file + "; name a file in an existing, writable directory");
        }
    }

    static CommandFailure failureAt(Origin origin, long offset, String reason) {
        return CommandFailure.failed("cannot copy offset " + offset + " of " + origin + ": " + reason
                + ". To omit such messages, repeat the command with --skip FILE");
    }

    /** Saves a message durably, or fails if the option is not given. */
    synchronized void skip(Origin origin, long offset, String reason, ByteString record) {
        if (file == null) {
            throw failureAt(origin, offset, reason);
        }
        ObjectNode line = JsonDocuments.newObject()
                .put("broker", origin.broker())
                .put("topic", origin.queue().topic())
                .put("queueId", origin.queue().id())
                .put("offset", offset)
                .put("reason", reason)
                .put("record", record.toByteArray());
        try {
            Files.writeString(
                    file, line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND, StandardOpenOption.DSYNC);
        } catch (IOException e) {
            throw CommandFailure.failed("cannot save a skipped message to " + file + ": " + FileErrorText.describe(e));
        }
        count.increment();
    }
}
