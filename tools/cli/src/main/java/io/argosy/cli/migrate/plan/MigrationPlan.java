package io.argosy.cli.migrate.plan;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.query.QueryResult;
import io.argosy.cli.config.ExportConfig;
import java.util.ArrayList;
import java.util.List;

/** The configuration for Argosy, and what it leaves out. The planners fill it. */
final class MigrationPlan implements QueryResult {

    /** Something of RocketMQ that the configuration does not reproduce. */
    private record Omission(String resource, String name, String reason) {

        /** Names come from RocketMQ, and a line break in one must not end a comment. */
        String toLine() {
            return (resource + (name.isEmpty() ? "" : " '" + name + "'") + ": " + reason)
                    .replaceAll("[\\p{Cc}\\p{Zl}\\p{Zp}]", "?");
        }
    }

    private final ObjectNode config = JsonDocuments.newObject();
    private final List<Omission> omissions = new ArrayList<>();

    /** Returns a section of the configuration, and adds it if it is new. */
    ObjectNode section(String key) {
        return config.withObjectProperty(key);
    }

    /** @param name empty if the reason concerns all resources of the kind */
    void omit(String resource, String name, String reason) {
        omissions.add(new Omission(resource, name, reason));
    }

    List<String> omissions() {
        return omissions.stream().map(Omission::toLine).toList();
    }

    String yaml() {
        StringBuilder text = new StringBuilder(omissions.isEmpty() ? "" : "# Not in this file:\n");
        omissions().forEach(line -> text.append("# - ").append(line).append('\n'));
        return text + new ExportConfig.Result(config).yaml();
    }

    @Override
    public String kind() {
        return "MigrationPlan";
    }

    @Override
    public ObjectNode json() {
        ObjectNode json = JsonDocuments.newObject();
        json.set("config", config);
        ArrayNode omitted = json.putArray("omitted");
        omissions.forEach(omission -> omitted.addObject()
                .put("resource", omission.resource())
                .put("name", omission.name())
                .put("reason", omission.reason()));
        return json;
    }
}
