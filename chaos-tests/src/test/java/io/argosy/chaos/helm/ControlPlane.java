package io.argosy.chaos.helm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.embedded.PortBlockReservation;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** etcd, the Kubernetes API server, the controller manager and the scheduler, on loopback. No kubelet runs. */
final class ControlPlane implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** The node lifecycle controller is omitted, because it would evict the pods of nodes that send no heartbeats. */
    private static final String CONTROLLERS =
            "statefulset,deployment,replicaset,disruption,serviceaccount,garbagecollector,persistentvolume-binder,pvc-protection";

    private final Path directory;
    private final PortBlockReservation ports = PortBlockReservation.take(1);
    private final String server = "https://127.0.0.1:" + port(2);
    private final String token = UUID.randomUUID().toString();
    private final Deque<Process> processes = new ArrayDeque<>();
    private HttpClient client = HttpClient.newHttpClient();

    ControlPlane(Path directory) {
        this.directory = directory;
    }

    Path kubeconfig() {
        return directory.resolve("kubeconfig");
    }

    void start() throws Exception {
        String etcd = "http://127.0.0.1:" + port(0);
        String etcdPeer = "http://127.0.0.1:" + port(1);
        Path certificate = directory.resolve("apiserver.crt");
        Path tokens = Files.writeString(directory.resolve("tokens.csv"), token + ",admin,admin,system:masters\n");
        Path signingKey = Files.writeString(directory.resolve("accounts.key"), newPrivateKey());
        Files.writeString(kubeconfig(), """
                apiVersion: v1
                kind: Config
                clusters: [{name: test, cluster: {server: "%s", certificate-authority: "%s"}}]
                users: [{name: test, user: {token: "%s"}}]
                contexts: [{name: test, context: {cluster: test, user: test}}]
                current-context: test
                """.formatted(server, certificate, token));

        launch(
                "etcd",
                "--data-dir=" + directory.resolve("etcd"),
                "--unsafe-no-fsync",
                "--listen-client-urls=" + etcd,
                "--advertise-client-urls=" + etcd,
                "--listen-peer-urls=" + etcdPeer,
                "--initial-advertise-peer-urls=" + etcdPeer,
                "--initial-cluster=default=" + etcdPeer);
        launch(
                "kube-apiserver",
                "--etcd-servers=" + etcd,
                "--bind-address=127.0.0.1",
                "--advertise-address=127.0.0.1",
                "--endpoint-reconciler-type=none",
                "--secure-port=" + port(2),
                "--cert-dir=" + directory,
                "--token-auth-file=" + tokens,
                "--authorization-mode=RBAC",
                "--service-account-issuer=test",
                "--service-account-key-file=" + signingKey,
                "--service-account-signing-key-file=" + signingKey,
                "--service-cluster-ip-range=10.96.0.0/16",
                "--disable-admission-plugins=TaintNodesByCondition");
        await().atMost(TIMEOUT)
                .failFast(
                        "a process has ended; see " + directory,
                        () -> !processes.stream().allMatch(Process::isAlive))
                .ignoreExceptions()
                .until(() -> {
                    client = httpClientTrusting(certificate);
                    return request("GET", "/readyz", "").statusCode() == 200;
                });
        String kubeconfig = "--kubeconfig=" + kubeconfig();
        launch(
                "kube-controller-manager",
                kubeconfig,
                "--secure-port=0",
                "--leader-elect=false",
                "--controllers=" + CONTROLLERS);
        launch("kube-scheduler", kubeconfig, "--secure-port=0", "--leader-elect=false");
    }

    /** Sends a request whose body is given as YAML. A PATCH request is a JSON merge patch. */
    HttpResponse<String> request(String method, String path, String yaml) throws IOException, InterruptedException {
        String json = yaml.isEmpty() ? "" : Manifests.parseYaml(yaml).toString();
        HttpRequest request = HttpRequest.newBuilder(URI.create(server + path))
                .timeout(TIMEOUT)
                .header("Authorization", "Bearer " + token)
                .header("Content-Type", method.equals("PATCH") ? "application/merge-patch+json" : "application/json")
                .method(method, HttpRequest.BodyPublishers.ofString(json))
                .build();
        return client.send(request, HttpResponse.BodyHandlers.ofString());
    }

    /** Sends a request that must succeed, and returns the response. */
    JsonNode requestExpectingSuccess(String method, String path, String yaml) throws IOException, InterruptedException {
        HttpResponse<String> response = request(method, path, yaml);
        assertThat(response.statusCode())
                .as("%s %s: %s", method, path, response.body())
                .isBetween(200, 299);
        return Manifests.JSON.readTree(response.body());
    }

    List<JsonNode> list(String path) throws IOException, InterruptedException {
        return requestExpectingSuccess("GET", path, "")
                .get("items")
                .valueStream()
                .toList();
    }

    @Override
    public void close() {
        processes.forEach(Programs::kill);
        ports.close();
    }

    private int port(int index) {
        return ports.ports().replicas().get(index);
    }

    private void launch(String program, String... arguments) throws IOException {
        List<String> command =
                Programs.concat(List.of(Programs.findProgramOrSkipTest("control-plane", program)), arguments);
        processes.push(Programs.start(command, directory.resolve(program + ".log")));
    }

    private static String newPrivateKey() throws GeneralSecurityException {
        byte[] key = KeyPairGenerator.getInstance("RSA")
                .generateKeyPair()
                .getPrivate()
                .getEncoded();
        return "-----BEGIN PRIVATE KEY-----\n" + Base64.getMimeEncoder().encodeToString(key)
                + "\n-----END PRIVATE KEY-----\n";
    }

    private static HttpClient httpClientTrusting(Path certificates) throws IOException, GeneralSecurityException {
        KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
        trusted.load(null, null);
        try (InputStream in = Files.newInputStream(certificates)) {
            for (Certificate certificate :
                    CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                trusted.setCertificateEntry("certificate" + trusted.size(), certificate);
            }
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(trusted);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, factory.getTrustManagers(), null);
        return HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .sslContext(context)
                .build();
    }
}
