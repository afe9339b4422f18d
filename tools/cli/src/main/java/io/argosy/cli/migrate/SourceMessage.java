package io.argosy.cli.migrate;

import com.google.protobuf.ByteString;
import io.argosy.server.remoting.ImportedContent;
import io.argosy.server.remoting.RemotingProperties;
import io.argosy.server.remoting.StoredRemotingMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A message of RocketMQ with its uncompressed body, or the reason why it cannot be copied.
 *
 * @param raw the bytes that RocketMQ has returned, if any
 */
record SourceMessage(ByteString raw, Optional<StoredRemotingMessage> record, ByteString body, String problem) {

    /** The most messages in a request to Argosy. */
    static final int BATCH_COUNT_MAX = 1024;

    /** A full batch of 1 KiB bodies fits, and a larger message is sent alone. */
    private static final int BATCH_BYTES_MAX = 3 << 19;

    /** Leaves room for the rest of a request. */
    private static final int RECORD_BYTES_MAX = 9 << 19;

    static SourceMessage of(StoredRemotingMessage record) {
        if (record.raw().size() > RECORD_BYTES_MAX) {
            return unusable(
                    record.raw(), "it has " + record.raw().size() + " bytes, and a body may have at most 4 MiB");
        }
        try {
            return new SourceMessage(record.raw(), Optional.of(record), ImportedContent.body(record), "");
        } catch (IllegalArgumentException e) {
            return unusable(record.raw(), String.valueOf(e.getMessage()));
        }
    }

    static SourceMessage unusable(ByteString raw, String problem) {
        return new SourceMessage(raw, Optional.empty(), ByteString.EMPTY, problem);
    }

    /** Returns an empty string if the message has none. */
    String messageGroup() {
        return record.map(found -> found.properties().getOrDefault(RemotingProperties.ORDER_KEY, ""))
                .orElse("");
    }

    /** Returns the first of the records, as many as fit in a request. Only these are decompressed. */
    static List<SourceMessage> firstBatchOf(List<StoredRemotingMessage> records) {
        List<SourceMessage> batch = new ArrayList<>();
        long bytes = 0;
        for (StoredRemotingMessage record : records) {
            SourceMessage message = of(record);
            bytes += record.raw().size()
                    + Math.max(0, message.body.size() - record.body().size());
            if (!batch.isEmpty() && (bytes > BATCH_BYTES_MAX || batch.size() == BATCH_COUNT_MAX)) {
                break;
            }
            batch.add(message);
        }
        return batch;
    }
}
