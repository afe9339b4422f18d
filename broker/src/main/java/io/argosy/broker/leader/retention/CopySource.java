package io.argosy.broker.leader.retention;

import io.argosy.broker.state.command.Command;
import java.util.Optional;

/** One kind of message that {@link PreTrimCopier} must copy to the state store before a trim. */
public interface CopySource {

    /**
     * The next command of a source, and how far it lets a trim go.
     *
     * @param command empty if nothing needs copying up to {@code trimmableIndexAfterCopy}
     * @param bytes the size of the command
     * @param trimmableIndexBeforeCopy the index up to which the log can be trimmed without the command
     * @param trimmableIndexAfterCopy the index up to which the log can be trimmed once the command is applied
     * @param problem why the source cannot go past {@code trimmableIndexAfterCopy}, as a message for operators
     */
    record Step(
            Optional<Command> command,
            long bytes,
            long trimmableIndexBeforeCopy,
            long trimmableIndexAfterCopy,
            Optional<String> problem) {}

    /**
     * Builds the command for the first messages in the log range [fromIndex, upToIndex] that are not copied yet. Call it
     * again only after that command was applied. May block on disk I/O.
     *
     * @param bytesMax the size at which the command ends; it holds at least one message or batch
     */
    Step nextCopyStep(long fromIndex, long upToIndex, long bytesMax);
}
