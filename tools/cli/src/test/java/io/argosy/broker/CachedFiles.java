package io.argosy.broker;

import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.HistoryFileName;
import java.io.IOException;

/** Observes and empties a broker's cache of offloaded files. */
public record CachedFiles(Broker broker) {

    public long downloadedBytes() {
        return broker.leader().historyCache().downloadedBytes();
    }

    public long awaitedCount() {
        return broker.leader().historyCache().awaitedFileCount();
    }

    public void deleteAll() throws IOException {
        HistoryDirectory cache =
                broker.leader().state().localHistory().directory().cache();
        for (HistoryFileName name : cache.names()) {
            cache.delete(name);
        }
    }
}
