package io.argosy.chaos.helm;

import static io.argosy.chaos.helm.Manifests.parseYaml;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Renders the packaged chart as a dependency of a parent chart that is also named argosy. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ChartDependencyIT {

    private Path parentChart;
    private Helm helm;

    @BeforeAll
    void createParent(@TempDir Path directory) throws Exception {
        helm = new Helm(directory);
        parentChart = directory.resolve("parent");
        Files.createDirectories(parentChart.resolve("templates"));
        for (String version : List.of("1.0.0", "2.0.0")) {
            helm.run("package", Helm.CHART, "--version", version, "--destination", parentChart + "/charts")
                    .assertSucceeded();
        }
        Files.writeString(parentChart.resolve("Chart.yaml"), """
                apiVersion: v2
                name: argosy
                version: 1.0.0
                dependencies:
                  - {name: argosy, version: 1.0.0, alias: first}
                  - {name: argosy, version: 1.0.0, alias: second, condition: second.enabled, tags: [optional]}
                  - {name: argosy, version: 2.0.0, alias: newer, condition: newer.enabled, tags: [optional]}
                """);
    }

    @Test
    void aliasedSubchartKeepsResourceNamesAndEmptyValuesRemoveDefaults() throws Exception {
        Manifests rendered = Manifests.parse(render("""
                first:
                  podSecurityContext: {runAsUser: "", runAsGroup: "", fsGroup: "", seccompProfile: {type: ""}}
                  broker: {resources: {limits: "", requests: {cpu: 0}}}
                  groups: {g1: {enabled: false}, orders: {}}
                second: {enabled: false}
                """).assertSucceeded());
        JsonNode pod = podSpec(rendered, "shop-argosy-orders");

        assertThat(rendered.ofKind("StatefulSet"))
                .extracting(Manifests::name)
                .containsExactlyInAnyOrder("shop-argosy-orders", "shop-argosy-namesrv");
        assertThat(pod.get("securityContext"))
                .isEqualTo(parseYaml("{runAsNonRoot: true, fsGroupChangePolicy: OnRootMismatch}"));
        assertThat(pod.at("/containers/0/resources")).isEqualTo(parseYaml("requests: {cpu: 0, memory: 3Gi}"));
    }

    @Test
    void twoSubchartsShareGlobalValuesButHaveDistinctNamesAndSelectors() throws Exception {
        Manifests rendered = Manifests.parse(render("""
                global: {imageRegistry: mirror.example.com, imagePullSecrets: [a, {name: b}], unknown: 1}
                first:
                  image: {repository: team/argosy, tag: v1, pullSecrets: [a]}
                  monitoring: {serviceMonitor: true, prometheusRule: true}
                second:
                  enabled: true
                  nameOverride: audit
                  clusterSecret: {name: audit}
                  image: {repository: example.com/argosy, tag: v1}
                  monitoring: {serviceMonitor: true, prometheusRule: true}
                """).assertSucceeded());
        JsonNode first = podSpec(rendered, "shop-argosy-g1");

        assertThat(rendered.resources())
                .allSatisfy(resource -> assertThat(resource.findValuesAsText("app.kubernetes.io/name"))
                        .containsOnly(Manifests.name(resource).startsWith("shop-audit") ? "audit" : "argosy"))
                .extracting(resource -> resource.get("kind") + Manifests.name(resource))
                .doesNotHaveDuplicates();
        assertThat(rendered.ofKind("ServiceMonitor"))
                .flatExtracting(monitor -> monitor.findValuesAsText("replacement"))
                .containsExactlyInAnyOrder("argosy/mq/shop", "argosy/mq/shop/audit");
        assertThat(first.get("imagePullSecrets")).isEqualTo(parseYaml("[{name: a}, {name: b}]"));
        assertThat(first.findValuesAsText("image")).containsExactly("mirror.example.com/team/argosy:v1");
        assertThat(podSpec(rendered, "shop-audit-g1").findValuesAsText("image"))
                .containsExactly("example.com/argosy:v1");
    }

    @Test
    void conflictingSubchartsAreRejected() throws Exception {
        assertThat(render("second: {enabled: true}").assertFailed()).contains("its own nameOverride");
        assertThat(render("second: {enabled: true, nameOverride: b, fullnameOverride: shop-argosy}")
                        .assertFailed())
                .contains("its own fullnameOverride");
        assertThat(render("second: {enabled: true, nameOverride: b}").assertFailed())
                .contains("its own clusterSecret");
        assertThat(render("newer: {enabled: true, nameOverride: b}").assertFailed())
                .contains("the same chart version");
    }

    @Test
    void parentChartTemplateOverridesPreserveResourceNamesAndSelectors() throws Exception {
        // "helm create argosy" defines templates with these names.
        Manifests rendered = Manifests.parse(render("""
                first: {image: {repository: "argosy:1@sha256", tag: abc}}
                second: {enabled: true, nameOverride: audit, fullnameOverride: own, clusterSecret: {key: audit}}
                """, """
                {{ define "argosy.name" }}{{ .Chart.Name }}{{ end }}
                {{ define "argosy.labels" }}app.kubernetes.io/name: {{ .Chart.Name }}{{ end }}
                """).assertSucceeded());

        assertThat(rendered.ofKind("StatefulSet"))
                .extracting(Manifests::name)
                .containsExactlyInAnyOrder("first-g1", "first-namesrv", "own-g1", "own-namesrv");
        assertThat(rendered.get("Service", "first-headless").findValuesAsText("app.kubernetes.io/name"))
                .containsOnly("argosy");
    }

    private Programs.Result render(String values) throws Exception {
        return render(values, "");
    }

    /** Writes the values to the parent's own file, because Helm merges the files of {@code --values} differently. */
    private Programs.Result render(String values, String templates) throws Exception {
        Files.writeString(parentChart.resolve("templates/_helpers.tpl"), templates);
        Files.writeString(parentChart.resolve("values.yaml"), "tags: {optional: false}\n" + values);
        return helm.run("template", "shop", parentChart.toString());
    }

    private static JsonNode podSpec(Manifests manifests, String statefulSet) {
        return manifests.get("StatefulSet", statefulSet).at("/spec/template/spec");
    }
}
