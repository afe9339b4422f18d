package io.argosy.console;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.ClusterAccess;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.EachBrokerGroup;
import io.argosy.admin.ExitCodes;
import io.argosy.admin.query.Query;
import io.argosy.client.ArgosyException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Runs queries of the admin library on the console's cluster. Thread-safe. */
@FunctionalInterface
public interface ClusterReader {

    /**
     * @param whole whether every broker group responded
     * @param warnings the notes beside the result, such as which broker group was skipped
     */
    record Response(JsonNode json, boolean whole, String warnings) {}

    /** @throws CommandFailure if there is no result */
    Response read(Query<?> query);

    default JsonNode json(Query<?> query) {
        return read(query).json();
    }

    static ClusterReader of(ClusterAccess cluster) {
        return query -> {
            List<String> warnings = new ArrayList<>();
            EachBrokerGroup each = new EachBrokerGroup(warnings::add);
            try {
                JsonNode document = query.run(cluster, each).document();
                return new Response(
                        document, each.exitCode() == ExitCodes.OK, String.join(System.lineSeparator(), warnings));
            } catch (ArgosyException e) {
                throw CommandFailure.of(e, Optional.of(cluster));
            }
        };
    }
}
