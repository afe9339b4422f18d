package io.argosy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.format.JsonDocuments;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/**
 * The oracle of {@link ApplyPropertyTest}. It computes a file's final state in the format of an export, and decides from
 * the first and the final state alone whether the file is valid. All hosts of a topic have the same number of queues. A
 * tenant manages the namespace that has its name.
 */
final class ApplyModel {

    private static final JsonNode DEFAULTS = json("""
            {'namespaces': {'reserve': 'none', 'storage': 'none'},
             'topics': {'type': 'normal', 'retention': '3d', 'retention-bytes': 'none', 'cleanup-policy': 'delete',
                        'when-full': 'delete-oldest', 'reserve': 'none',
                        'permission': 'read-write', 'ttl': 'none', 'dedup-window': '10m'},
             'groups': {'attempts': 'default', 'delays': 'default', 'keep-filters': 'default',
                        'if-all-fail': 'default', 'ack-timeout': 'default',
                        'priority-factor': 100, 'if-expired': 'dead-letter'},
             'users': {'superuser': false, 'disabled': false, 'remoting-admin': true, 'permissions': [],
                       'bytes-in': 'none', 'messages-in': 'none', 'bytes-out': 'none', 'messages-out': 'none',
                       'connections': 'none', 'topics': 'none', 'groups': 'none', 'queues': 'none'}}
            """);

    private final String tenant;
    private final List<JsonNode> deletedTopicsOfTenant = new ArrayList<>();
    private ObjectNode state;

    ApplyModel(ObjectNode state, String tenant) {
        this.state = state;
        this.tenant = tenant;
    }

    /** Parses JSON that is written with single quotes. */
    static JsonNode json(String text) {
        try {
            return JsonDocuments.MAPPER.readTree(text.replace('\'', '"'));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    ObjectNode state() {
        return state;
    }

    ObjectNode expectedState(JsonNode file, String user, boolean prune) {
        ObjectNode after = state.deepCopy();
        for (String section : names(file).toList()) {
            JsonNode listed = file.path(section);
            names(listed).forEach(name -> resource(after, section, name).setAll((ObjectNode) listed.path(name)));
            names(state.path(section))
                    .filter(name -> prune && !listed.has(name) && mayManage(user, name))
                    .forEach(name -> {
                        if (section.equals("users")) {
                            resource(after, section, name).put("disabled", true);
                        } else {
                            after.withObjectProperty(section).remove(name);
                        }
                    });
        }
        return after;
    }

    /** Returns the state after the changes that the command has shown, each of which must change something. */
    ObjectNode replayChanges(JsonNode changes) {
        ObjectNode after = state.deepCopy();
        for (JsonNode change : changes) {
            String section = change.path("resource").asText() + "s";
            String name = change.path("name").asText();
            String action = change.path("action").asText();
            assertThat(after.path(section).has(name)).as("%s", change).isEqualTo(!action.equals("create"));
            ObjectNode resource = resource(after, section, name);
            for (JsonNode setting : change.path("settings")) {
                JsonNode old = resource.replace(setting.path("name").asText(), setting.path("to"));
                if (action.equals("alter")) {
                    assertThat(setting.path("from"))
                            .hasToString(String.valueOf(old))
                            .isNotEqualTo(setting.path("to"));
                }
            }
            if (action.equals("delete")) {
                after.withObjectProperty(section).remove(name);
            }
        }
        return after;
    }

    void setState(ObjectNode after) {
        deletedTopicsOfTenant.addAll(deletedTenantTopics(after));
        state = after;
    }

    /** Returns the names of the rules that forbid the user to reach the state. */
    Set<String> violatedRuleNames(JsonNode after, String user) {
        Map<String, Boolean> broken = new HashMap<>();
        JsonNode quotas = after.path("users").path(user);
        JsonNode topics = after.path("topics");
        for (String host : List.of("g1", "g2")) {
            long ownTopics = names(topics)
                    .filter(name -> mayManage(user, name) && queueCount(topics.path(name), host) > 0)
                    .count();
            int queuesOfTenant = Stream.of(
                            deletedTopicsOfTenant,
                            deletedTenantTopics(after),
                            names(topics)
                                    .filter(name -> mayManage(tenant, name))
                                    .map(topics::path)
                                    .toList())
                    .flatMap(List::stream)
                    .mapToInt(topic -> queueCount(topic, host))
                    .sum();
            Map<String, Integer> reserved = new HashMap<>();
            names(topics)
                    .forEach(name ->
                            reserved.merge(namespace(name), reservedMebibytes(topics.path(name), host), Integer::sum));
            ToIntFunction<String> limitOf = namespace ->
                    parseLimit(after.path("namespaces").path(namespace).path("reserve"));
            int inPool = reserved.entrySet().stream()
                    .mapToInt(sum -> Math.min(sum.getValue(), limitOf.applyAsInt(sum.getKey())))
                    .sum();
            for (String name : names(topics).toList()) {
                JsonNode from = state.path("topics").path(name);
                JsonNode to = topics.path(name);
                boolean grows = queueCount(to, host) > queueCount(from, host);
                boolean raises = reservedMebibytes(to, host) > reservedMebibytes(from, host);
                int namespaceLimit = limitOf.applyAsInt(namespace(name));
                Map.of(
                                "permission", !to.equals(from) && !mayManage(user, name),
                                "fewer queues", queueCount(to, host) < queueCount(from, host),
                                "fifo",
                                        to.path("type").asText().equals("fifo")
                                                && to.path("broker-group").size() > 1,
                                "topic quota",
                                        grows
                                                && queueCount(from, host) == 0
                                                && ownTopics > parseLimit(quotas.path("topics")),
                                "queue quota", grows && queuesOfTenant > parseLimit(quotas.path("queues")),
                                "pool", raises && inPool > ApplyCluster.RESERVABLE_MEBIBYTES,
                                "namespace", raises && reserved.getOrDefault(namespace(name), 0) > namespaceLimit,
                                "no namespace limit",
                                        raises && user.equals(tenant) && namespaceLimit == Integer.MAX_VALUE)
                        .forEach((rule, isBroken) -> broken.merge(rule, isBroken, Boolean::logicalOr));
            }
        }
        List<String> groups = names(after.path("groups"))
                .filter(name -> mayManage(user, name))
                .toList();
        broken.put(
                "group quota",
                !groups.stream().allMatch(state.path("groups")::has)
                        && groups.size() > parseLimit(quotas.path("groups")));
        broken.values().removeIf(isBroken -> !isBroken);
        return broken.keySet();
    }

    private List<JsonNode> deletedTenantTopics(JsonNode after) {
        return names(state.path("topics"))
                .filter(name -> mayManage(tenant, name) && !after.path("topics").has(name))
                .map(state.path("topics")::path)
                .toList();
    }

    boolean mayManage(String user, String name) {
        return !user.equals(tenant) || namespace(name).equals(tenant);
    }

    private static ObjectNode resource(ObjectNode state, String section, String name) {
        state.withObjectProperty(section)
                .putIfAbsent(name, DEFAULTS.path(section).deepCopy());
        return (ObjectNode) state.path(section).path(name);
    }

    private static Stream<String> names(JsonNode section) {
        return section.properties().stream().map(Map.Entry::getKey);
    }

    private static String namespace(String name) {
        return name.substring(0, Math.max(0, name.indexOf('%')));
    }

    static int queueCount(JsonNode topic, String host) {
        JsonNode hosts = topic.path("broker-group");
        return hosts.toString().contains(host) ? topic.path("queues").asInt() / hosts.size() : 0;
    }

    private static int reservedMebibytes(JsonNode topic, String host) {
        return queueCount(topic, host) == 0 ? 0 : parseCountOrMebibytes(topic.path("reserve"));
    }

    private static int parseLimit(JsonNode value) {
        return parseCountOrMebibytes(value) == 0 ? Integer.MAX_VALUE : parseCountOrMebibytes(value);
    }

    /** Returns a count or a size in MiB; 0 for "none". */
    private static int parseCountOrMebibytes(JsonNode value) {
        return Integer.parseInt("0" + value.asText().replaceAll("\\D", ""));
    }
}
