package io.argosy.chaos.helm;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.ArrayList;
import java.util.List;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/** A list of Kubernetes resources. */
record Manifests(List<JsonNode> resources) {

    static final ObjectMapper JSON = new ObjectMapper();

    static Manifests parse(String yaml) {
        List<JsonNode> resources = new ArrayList<>();
        for (Object document : new Load(LoadSettings.builder().build()).loadAllFromString(yaml)) {
            if (document != null) {
                resources.add(JSON.valueToTree(document));
            }
        }
        return new Manifests(resources);
    }

    static JsonNode parseYaml(String text) {
        return parse(text).resources().get(0);
    }

    static String name(JsonNode resource) {
        return resource.at("/metadata/name").asText();
    }

    static List<String> texts(JsonNode array) {
        return array.valueStream().map(JsonNode::asText).toList();
    }

    List<JsonNode> ofKind(String kind) {
        return resources.stream()
                .filter(resource -> resource.path("kind").asText().equals(kind))
                .toList();
    }

    JsonNode get(String kind, String name) {
        return ofKind(kind).stream()
                .filter(resource -> name(resource).equals(name))
                .findFirst()
                .orElseThrow(() -> new AssertionError("there is no " + kind + " " + name));
    }

    String configFile(String statefulSet) {
        return get("StatefulSet", statefulSet)
                .at("/spec/template/metadata/annotations/argosy~1config")
                .asText();
    }
}
