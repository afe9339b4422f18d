package io.argosy.console;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.query.Query;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * One answer for all who ask within a few seconds: it is much work for the cluster. Any thread; the others wait for the
 * first.
 */
final class Lately {

    private static final long FRESH_NANOS = Duration.ofSeconds(4).toNanos();

    private final ClusterReader reader;
    private final Query<?> query;
    private final LongSupplier nanoClock;

    private boolean asked;
    private long atNanos;
    private JsonNode answer = MissingNode.getInstance();
    private Optional<CommandFailure> failure = Optional.empty();

    Lately(ClusterReader reader, Query<?> query, LongSupplier nanoClock) {
        this.reader = reader;
        this.query = query;
        this.nanoClock = nanoClock;
    }

    synchronized JsonNode json() {
        if (!asked || nanoClock.getAsLong() - atNanos > FRESH_NANOS) {
            try {
                answer = reader.json(query);
                failure = Optional.empty();
            } catch (CommandFailure e) {
                failure = Optional.of(e);
            }
            asked = true;
            atNanos = nanoClock.getAsLong();
        }
        if (failure.isPresent()) {
            throw failure.get();
        }
        return answer;
    }
}
