package io.argosy.cli.output;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;

/** The broker groups that make a command's result incomplete, for its JSON and YAML documents. Thread-safe. */
public final class UnavailableBrokerGroups {

    private final Set<String> missing = new ConcurrentSkipListSet<>();
    private final Set<String> leaderless = new ConcurrentSkipListSet<>();

    UnavailableBrokerGroups() {}

    public void addMissing(String name) {
        missing.add(name);
    }

    public void addLeaderless(String name) {
        leaderless.add(name);
    }

    void clear() {
        missing.clear();
        leaderless.clear();
    }

    /** Adds the names to the document, and returns it. The document of a complete result stays unchanged. */
    ObjectNode addTo(ObjectNode document) {
        if (!missing.isEmpty()) {
            missing.forEach(document.putArray("missingBrokerGroups")::add);
        }
        if (!leaderless.isEmpty()) {
            leaderless.forEach(document.putArray("leaderlessBrokerGroups")::add);
        }
        return document;
    }
}
