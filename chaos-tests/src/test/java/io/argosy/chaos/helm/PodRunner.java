package io.argosy.chaos.helm;

import static io.argosy.chaos.helm.Manifests.name;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.chaos.RunDirectoryCleaner;
import io.argosy.wire.testing.Host;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Runs the pods of rendered manifests in the order in which Kubernetes would. It has no thread: pods are probed and
 * Services are updated only during its methods.
 */
final class PodRunner implements AutoCloseable {

    record Hook(String pod, Programs.Result result) {}

    private final Path directory;
    private final PodNetwork network = new PodNetwork();
    private final TreeMap<String, Pod> pods = new TreeMap<>();
    private final List<Hook> hooks = new ArrayList<>();
    private List<JsonNode> services = List.of();

    PodRunner(Path directory) throws IOException {
        this.directory = directory;
    }

    static void assumeSupported() throws IOException, InterruptedException {
        Host.assumeLinux("network and mount namespaces");
        String check = "command -v curl && unshare --net --mount sh -c 'ip link && nft add table ip t'";
        assumeTrue(
                Programs.run(List.of("sh", "-c", check)).exitCode() == 0,
                "SKIPPED: needs root, curl, iproute2, nftables and util-linux");
    }

    /** Returns the directory whose files are the keys of a Secret. */
    Path secretDirectory(String name) throws IOException {
        return Files.createDirectories(directory.resolve("secrets").resolve(name));
    }

    Pod pod(String name) {
        return Objects.requireNonNull(pods.get(name), name);
    }

    /** Returns the hooks that have run since the last call. */
    List<Hook> takeHookResults() {
        List<Hook> taken = List.copyOf(hooks);
        hooks.clear();
        return taken;
    }

    /** Calls {@link #scale}, waits for readiness, and replaces changed pods one at a time from the highest ordinal. */
    void apply(Manifests manifests) throws IOException, InterruptedException {
        scale(manifests);
        awaitReady();
        Map<String, JsonNode> wanted = podsOf(manifests);
        for (Pod pod : List.copyOf(pods.descendingMap().values())) {
            JsonNode manifest = Objects.requireNonNull(wanted.get(pod.name()));
            if (!manifest.equals(pod.manifest())) {
                delete(pod.name());
                start(manifest);
                awaitReady();
            }
        }
    }

    /** Updates the Services, deletes surplus pods and starts missing pods. */
    void scale(Manifests manifests) throws IOException, InterruptedException {
        Map<String, JsonNode> wanted = podsOf(manifests);
        services = manifests.ofKind("Service").stream()
                .filter(service -> !service.at("/spec/clusterIP").asText().equals("None"))
                .toList();
        for (Pod pod : List.copyOf(pods.descendingMap().values())) {
            pod.writeHostsFile(network.hostsFileContent(services));
            if (!wanted.containsKey(pod.name())) {
                delete(pod.name());
            }
        }
        for (JsonNode manifest : wanted.values()) {
            if (!pods.containsKey(name(manifest))) {
                start(manifest);
            }
        }
    }

    /** Stops a pod gracefully. The next {@link #apply} starts it again. */
    void delete(String name) throws IOException, InterruptedException {
        pod(name).terminate().ifPresent(result -> hooks.add(new Hook(name, result)));
        kill(name);
    }

    /** Kills a pod. The next {@link #apply} starts it again. */
    void kill(String name) throws IOException, InterruptedException {
        Pod pod = pod(name);
        pods.remove(name);
        network.routeServicesToPods(services, pods.values());
        pod.close();
    }

    void deleteVolumeClaim(String name) {
        RunDirectoryCleaner.delete(directory.resolve("claims").resolve(name));
    }

    @Override
    public void close() {
        pods.values().forEach(Pod::close);
        network.close();
    }

    private void start(JsonNode manifest) throws IOException, InterruptedException {
        Pod pod = new Pod(manifest, directory);
        pods.put(pod.name(), pod);
        pod.start(network, network.hostsFileContent(services));
        network.routeServicesToPods(services, pods.values());
    }

    private void awaitReady() {
        await("ready pods; the logs are in " + directory)
                .pollInSameThread()
                .pollInterval(Duration.ofSeconds(1))
                .atMost(Duration.ofMinutes(2))
                .until(this::probeAll, List::isEmpty);
    }

    /** Returns the pods that are not ready. */
    private List<Pod> probeAll() throws IOException, InterruptedException {
        for (Pod pod : pods.values()) {
            pod.probeReadiness(network);
        }
        network.routeServicesToPods(services, pods.values());
        return pods.values().stream().filter(pod -> !pod.isReady()).toList();
    }

    private static Map<String, JsonNode> podsOf(Manifests manifests) {
        Map<String, JsonNode> wanted = new TreeMap<>();
        manifests.ofKind("Pod").forEach(pod -> wanted.put(name(pod), pod));
        manifests.ofKind("Deployment").forEach(node -> wanted.put(name(node), podFromTemplate(node, name(node))));
        for (JsonNode set : manifests.ofKind("StatefulSet")) {
            for (int ordinal = 0; ordinal < set.at("/spec/replicas").asInt(); ordinal++) {
                String name = name(set) + "-" + ordinal;
                ObjectNode pod = podFromTemplate(set, name);
                pod.withObject("/metadata/labels").put("statefulset.kubernetes.io/pod-name", name);
                for (JsonNode claim : set.at("/spec/volumeClaimTemplates")) {
                    pod.withArray("/spec/volumes")
                            .addObject()
                            .put("name", name(claim))
                            .putObject("persistentVolumeClaim")
                            .put("claimName", name(claim) + "-" + name);
                }
                wanted.put(name, pod);
            }
        }
        return wanted;
    }

    private static ObjectNode podFromTemplate(JsonNode workload, String name) {
        ObjectNode pod = workload.at("/spec/template").deepCopy();
        pod.withObject("/metadata").put("name", name);
        return pod;
    }
}
