package io.argosy.chaos.helm;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Routes between pods in a network namespace of its own. Like kube-proxy, it implements Services by address
 * translation, and rejects connections to a Service without endpoints. Hosts files replace the cluster's DNS.
 */
final class PodNetwork implements AutoCloseable {

    private static final String GATEWAY = "10.244.0.1";

    private final Namespaces routerNamespaces;
    private final Map<String, String> serviceAddresses = new TreeMap<>();
    private int lastPodIpSuffix = 1;
    private String installedNatRules = "";

    PodNetwork() throws IOException {
        routerNamespaces = new Namespaces(List.of(
                "unshare",
                "--net",
                "--mount",
                "--uts",
                "sh",
                "-c",
                "echo 1 >/proc/sys/net/ipv4/ip_forward && ip link set lo up && echo ready && exec cat"));
    }

    /** Connects a pod, and returns its address, which no earlier pod had. */
    String connect(Namespaces pod) throws IOException, InterruptedException {
        lastPodIpSuffix++;
        String address = "10.244.0." + lastPodIpSuffix;
        routerNamespaces.run("""
                link add pod%1$s type veth peer name eth0 netns %2$s
                address add %3$s peer %4$s dev pod%1$s
                link set pod%1$s up
                """.formatted(lastPodIpSuffix, pod.pid(), GATEWAY, address), "ip", "-batch", "-");
        pod.run("""
                link set lo up
                address add %1$s peer %2$s dev eth0
                link set eth0 up
                route add default via %2$s
                """.formatted(address, GATEWAY), "ip", "-batch", "-");
        return address;
    }

    /** Returns the lines of a hosts file for the Services. */
    String hostsFileContent(List<JsonNode> services) {
        StringBuilder lines = new StringBuilder();
        for (JsonNode service : services) {
            lines.append("%s %s.%s.svc %2$s\n".formatted(addressOf(service), Manifests.name(service), Helm.NAMESPACE));
        }
        return lines.toString();
    }

    /** Directs new connections to each Service to the pods that it selects. */
    void routeServicesToPods(List<JsonNode> services, Collection<Pod> pods) throws IOException, InterruptedException {
        List<String> translations = new ArrayList<>();
        for (JsonNode service : services) {
            List<Pod> endpoints = pods.stream()
                    .filter(pod -> pod.hasLabels(service.at("/spec/selector")))
                    .filter(pod -> pod.isReady()
                            || service.at("/spec/publishNotReadyAddresses").asBoolean())
                    .toList();
            for (JsonNode port : service.at("/spec/ports")) {
                int remaining = endpoints.size();
                for (Pod pod : endpoints) {
                    translations.add("ip daddr %s tcp dport %s numgen inc mod %s == 0 dnat to %s:%s"
                            .formatted(
                                    addressOf(service),
                                    port.get("port"),
                                    remaining,
                                    pod.address(),
                                    pod.port(port.get("targetPort"))));
                    remaining--;
                }
            }
        }
        List<String> hairpins = pods.stream()
                .map(pod -> "ip saddr %1$s ip daddr %1$s masquerade".formatted(pod.address()))
                .toList();
        String rules = """
                add table ip services
                flush table ip services
                table ip services {
                  chain endpoints {
                    type nat hook prerouting priority -100
                    %s
                  }
                  chain no_endpoints {
                    type filter hook prerouting priority 0
                    ip daddr 10.96.0.0/16 reject with tcp reset
                  }
                  chain hairpins {
                    type nat hook postrouting priority 100
                    %s
                  }
                }
                """.formatted(String.join("\n", translations), String.join("\n", hairpins));
        if (!rules.equals(installedNatRules)) {
            routerNamespaces.run(rules, "nft", "-f", "-");
            installedNatRules = rules;
        }
    }

    /** Runs an HTTP probe of a pod from outside, as the kubelet does. */
    Programs.Result probe(Pod pod, JsonNode probe) throws IOException, InterruptedException {
        String url = "http://" + pod.address() + ":" + pod.port(probe.at("/httpGet/port"))
                + probe.at("/httpGet/path").asText();
        String timeout = probe.get("timeoutSeconds").asText();
        return Programs.run(routerNamespaces.nsenterCommand(
                "curl", "--noproxy", "*", "-sS", "--fail-with-body", "-m", timeout, url));
    }

    @Override
    public void close() {
        routerNamespaces.close();
    }

    private String addressOf(JsonNode service) {
        return serviceAddresses.computeIfAbsent(
                Manifests.name(service), name -> "10.96.0." + (serviceAddresses.size() + 1));
    }
}
