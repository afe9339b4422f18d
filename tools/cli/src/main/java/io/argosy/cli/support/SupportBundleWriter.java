package io.argosy.cli.support;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.admin.AdminClient;
import io.argosy.admin.AdminClient.ReplicaResult;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.query.DescribeCluster;
import io.argosy.cli.config.ExportConfig;
import io.argosy.client.ArgosyException;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.AdminGrpc.AdminBlockingStub;
import io.argosy.proto.v1.DiagnosticFile;
import io.argosy.proto.v1.DiagnosticsRequest;
import io.argosy.proto.v1.DiagnosticsResponse;
import io.argosy.server.logging.SecretRedactor;
import io.argosy.server.process.ServerVersion;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/**
 * Writes a support bundle, which is a ZIP file with a cluster's diagnostic data. If some data cannot be collected, the
 * bundle's {@code README.txt} says so and the rest is still written. A bundle is needed most when the cluster is
 * unhealthy.
 */
final class SupportBundleWriter {

    /** The size limit of each cluster-wide file, such as the cluster status. Replicas limit their own files. */
    private static final int FILE_CHARS_MAX = 4 << 20;

    /** No segment of a ZIP path may start with a dot, so that unpacking cannot escape the target directory. */
    private static final Pattern SAFE_PATH = Pattern.compile("[\\w-][\\w.-]*(/[\\w-][\\w.-]*){0,8}");

    private final ZipOutputStream zip;
    private final AdminClient admin;
    private final SecretRedactor redactor = new SecretRedactor(List.of());
    private final List<String> missingParts = new ArrayList<>();

    SupportBundleWriter(OutputStream target, AdminClient admin) {
        this.zip = new ZipOutputStream(target, UTF_8);
        this.admin = admin;
    }

    /**
     * Writes the bundle, and returns a description of each missing part. Does not close the target.
     *
     * @throws CommandFailure if every replica rejects the caller
     */
    List<String> write(List<Group> groups) throws IOException {
        List<CommandFailure> rejections = new ArrayList<>();
        for (Group group : groups) {
            for (ReplicaResult<DiagnosticsResponse> result :
                    admin.requestEachReplica(group.replicas(), SupportBundleWriter::fetchDiagnostics)) {
                addReplica(group, result);
                result.failure().filter(CommandFailure::isRejected).ifPresent(rejections::add);
            }
        }
        if (!rejections.isEmpty()
                && rejections.size()
                        == groups.stream()
                                .mapToInt(group -> group.replicas().size())
                                .sum()) {
            throw rejections.get(0);
        }
        // The cluster-wide files added below must contain no free text, because the CLI does not know the users'
        // secrets and so cannot redact them. The status therefore omits the consumer group health checks. Those quote
        // operators' notes and consumers' error texts, which may contain message content.
        addPart(
                "status.json",
                fanOut -> new DescribeCluster(false)
                        .run(admin.config(), fanOut)
                        .document()
                        .toPrettyString());
        addPart("export.yaml", fanOut -> new ExportConfig().run(admin, fanOut).yaml());
        addFile("README.txt", redactor.redact(readme()));
        zip.finish();
        zip.flush();
        return List.copyOf(missingParts);
    }

    private static DiagnosticsResponse fetchDiagnostics(AdminBlockingStub stub) {
        try {
            return stub.diagnostics(DiagnosticsRequest.getDefaultInstance());
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() == Status.Code.UNIMPLEMENTED) {
                throw CommandFailure.unsupported("it runs an older version that cannot provide diagnostics");
            }
            throw e;
        }
    }

    private void addReplica(Group group, ReplicaResult<DiagnosticsResponse> result) throws IOException {
        int id = result.replica().replicaId();
        result.failure()
                .ifPresent(
                        reason -> missingParts.add("replica " + group.name() + "/" + id + ": " + reason.getMessage()));
        for (DiagnosticFile file :
                result.response().map(DiagnosticsResponse::getFilesList).orElse(List.of())) {
            addFile(group.name() + "/replica-" + id + "/" + file.getName(), file.getText());
        }
    }

    /**
     * Runs a query on the cluster, and adds its output to the support bundle as a file. Each warning from the query,
     * such as an unreachable broker group, is recorded as data that the bundle lacks.
     */
    private void addPart(String name, Function<BrokerGroupFanOut, String> query) throws IOException {
        try {
            String text = query.apply(new BrokerGroupFanOut(warning -> missingParts.add(name + ": " + warning)));
            addFile(name, redactor.redact(text, FILE_CHARS_MAX));
        } catch (CommandFailure | ArgosyException e) {
            missingParts.add(name + ": " + e.getMessage());
        }
    }

    private String readme() {
        StringBuilder text = new StringBuilder("Argosy support bundle\ncreated: " + Instant.now() + "\nCLI version: "
                + ServerVersion.current() + "\nmissing parts: " + missingParts.size() + "\n");
        missingParts.forEach(part -> text.append("- " + part + "\n"));
        return text.toString();
    }

    private void addFile(String path, String text) throws IOException {
        if (!SAFE_PATH.matcher(path).matches()) {
            missingParts.add("a file with the unsafe name " + path);
            return;
        }
        zip.putNextEntry(new ZipEntry(path));
        zip.write(text.getBytes(UTF_8));
        zip.closeEntry();
    }
}
