package io.argosy.console;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.Json;
import io.argosy.admin.query.ListGroups;
import io.argosy.admin.query.ListTopics;
import java.util.HashSet;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * What the console knows of the cluster, as far as a user may see it. The cluster judges that: its lists, asked as the
 * user, hold what the user may describe.
 */
final class UserSight implements Supplier<Known> {

    private final Watcher watcher;
    private final Lately cluster;
    private final Lately topics;
    private final Lately groups;

    /** @param reader as the user */
    UserSight(Watcher watcher, ClusterReader reader, LongSupplier nanoClock) {
        this.watcher = watcher;
        this.cluster = new Lately(reader, Watcher.STATUS, nanoClock);
        this.topics = new Lately(reader, new ListTopics(), nanoClock);
        this.groups = new Lately(reader, new ListGroups(), nanoClock);
    }

    @Override
    public Known get() {
        Known all = watcher.known();
        if (all.cluster().isEmpty()) {
            return all;
        }
        if (all.down()) {
            // No broker is there to judge what the user may see.
            return all.only(Json.object(), Set.of(), Set.of());
        }
        try {
            return all.only(cluster.json(), names(topics.json()), names(groups.json()));
        } catch (CommandFailure e) {
            return Known.NOTHING.withProblem(e.getMessage(), false);
        }
    }

    private static Set<String> names(JsonNode list) {
        Set<String> names = new HashSet<>();
        list.path("items").forEach(item -> names.add(item.path("name").asText()));
        return names;
    }
}
