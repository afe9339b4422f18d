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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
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

    private static final String PROCESS_FILE = "process.txt";

    /** The files that are the same for all replicas of a process. */
    private static final Set<String> FILES_OF_PROCESS = Set.of("log.txt", "threads.txt");

    private final ZipOutputStream zip;
    private final AdminClient admin;
    private final SecretRedactor redactor = new SecretRedactor(List.of());
    private final Optional<LocalMachine> machine;
    private final List<String> missingParts = new ArrayList<>();

    /** The directory that has the log and the threads of each process, by the text of its {@link #PROCESS_FILE}. */
    private final Map<String, String> directoriesByProcess = new HashMap<>();

    SupportBundleWriter(OutputStream target, AdminClient admin, Optional<LocalMachine> machine) {
        this.zip = new ZipOutputStream(target, UTF_8);
        this.admin = admin;
        this.machine = machine;
    }

    /**
     * Writes the bundle, and returns a description of each missing part. Does not close the target.
     *
     * @throws CommandFailure if every replica rejects the caller, or if there is neither a broker group nor a machine
     */
    List<String> write() throws IOException {
        List<Group> groups = findGroups();
        if (!groups.isEmpty()) {
            addCluster(groups);
        }
        if (machine.isPresent()) {
            for (DiagnosticFile file : machine.get().collect(admin, missingParts::add)) {
                addFile("this.machine/" + file.getName(), file.getText());
            }
        }
        addFile("README.txt", redactor.redact(readme()));
        zip.finish();
        zip.flush();
        return List.copyOf(missingParts);
    }

    /** If all replicas have failed, the name servers know no broker group, and only the machine's files remain. */
    private List<Group> findGroups() {
        try {
            return admin.groups();
        } catch (CommandFailure | ArgosyException e) {
            if (machine.isEmpty()) {
                throw e;
            }
            missingParts.add("the cluster: " + e.getMessage());
            return List.of();
        }
    }

    private void addCluster(List<Group> groups) throws IOException {
        List<CommandFailure> rejections = new ArrayList<>();
        for (Group group : groups) {
            for (ReplicaResult<DiagnosticsResponse> result :
                    admin.requestEachReplica(group, SupportBundleWriter::fetchDiagnostics)) {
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
        List<DiagnosticFile> files =
                result.response().map(DiagnosticsResponse::getFilesList).orElse(List.of());
        String directory = group.name() + "/replica-" + id + "/";
        String processDirectory = files.stream()
                .filter(file -> file.getName().equals(PROCESS_FILE))
                .findFirst()
                .map(process -> directoriesByProcess.computeIfAbsent(process.getText(), _ -> directory))
                .orElse(directory);
        for (DiagnosticFile file : files) {
            if (FILES_OF_PROCESS.contains(file.getName()) && !processDirectory.equals(directory)) {
                addFile(directory + file.getName(), "same process: see " + processDirectory + file.getName() + "\n");
            } else {
                addFile(directory + file.getName(), file.getText());
            }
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
