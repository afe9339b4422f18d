package io.argosy.cli.migrate;

import com.google.protobuf.ByteString;
import io.argosy.cli.migrate.source.PendingItem;
import io.argosy.cli.migrate.source.PendingMessages;
import io.argosy.cli.migrate.source.SourceException;
import io.argosy.server.remoting.StoredRemotingMessage;
import java.util.List;
import java.util.function.BiConsumer;

/** Loads pending messages from RocketMQ in batches that fit in a request to Argosy. */
record PendingLoader(PendingMessages.Scan scan) {

    /** The size of the messages that are loaded at a time, which bounds the memory. */
    private static final int LOAD_BYTES = 2 << 20;

    /** Passes consecutive items to the action, with their messages. A damaged record becomes an unusable message. */
    void forEachBatch(List<PendingItem> items, BiConsumer<List<PendingItem>, List<SourceMessage>> action) {
        int first = 0;
        long bytes = 0;
        for (int end = 1; end <= items.size(); end++) {
            bytes += items.get(end - 1).sizeBytes();
            if (end == items.size() || bytes >= LOAD_BYTES || end - first == SourceMessage.BATCH_COUNT_MAX) {
                load(items.subList(first, end), action);
                first = end;
                bytes = 0;
            }
        }
    }

    private void load(List<PendingItem> items, BiConsumer<List<PendingItem>, List<SourceMessage>> action) {
        List<StoredRemotingMessage> records;
        try {
            records = scan.load(items);
        } catch (SourceException e) {
            if (e.reason() != SourceException.Reason.DAMAGED) {
                throw e;
            }
            if (items.size() == 1) {
                action.accept(items, List.of(SourceMessage.unusable(ByteString.EMPTY, e.getMessage())));
            } else {
                items.forEach(item -> load(List.of(item), action));
            }
            return;
        }
        int done = 0;
        while (done < items.size()) {
            List<SourceMessage> batch = SourceMessage.firstBatchOf(records.subList(done, records.size()));
            action.accept(items.subList(done, done + batch.size()), batch);
            done += batch.size();
        }
    }
}
