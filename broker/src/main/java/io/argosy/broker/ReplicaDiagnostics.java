package io.argosy.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.broker.state.audit.AuditLog.AuditEvent;
import io.argosy.broker.state.command.ReplaceClusterSettings;
import io.argosy.proto.v1.ChangeNote;
import io.argosy.proto.v1.ChangeOutcome;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.DiagnosticFile;
import io.argosy.proto.v1.NoteKind;
import io.argosy.server.config.ResolvedConfig;
import io.argosy.server.logging.RecentLogAppender;
import io.argosy.server.logging.SecretRedactor;
import io.argosy.wire.access.UserSecretCipher;
import io.argosy.wire.text.TextFileDecoder;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/**
 * Collects this replica's files for a support bundle. Message bodies stay out because only the sources listed here are
 * read, and none of them holds messages. Every file also passes a {@link SecretRedactor} that knows this process's
 * secrets.
 *
 * @param settings the configuration at startup; empty for an embedded broker
 */
record ReplicaDiagnostics(ReplicaWiring replica, Optional<ResolvedConfig> settings) {

    /**
     * The size limits, in characters, for one diagnostic file and for all files together. Even at three bytes per
     * character, the files fit in the 16 MiB response that one replica accepts from another.
     */
    static final int FILE_CHARS_MAX = 1 << 20;

    static final int TOTAL_CHARS_MAX = 4 << 20;

    private static final int AUDIT_EVENTS_MAX = 1000;
    private static final int CRASH_DUMP_BYTES_MAX = 256 << 10;
    private static final int CRASH_DUMP_DIRECTORIES_MAX = 16;
    private static final int KEY_FILE_BYTES_MAX = 64 << 10;

    /** Holds the dump after a fatal error. Only the files listed below are collected, so no heap dumps. */
    private static final Pattern CRASH_DUMP_DIRECTORY = Pattern.compile("\\d{8}-\\d{6}-\\d{3}");

    private static final List<String> CRASH_DUMP_FILES = List.of("what.txt", "state.txt", "config.txt", "inputs.txt");

    /** The names of the environment variables that hold a credential. */
    private static final Pattern SECRET_VARIABLE = Pattern.compile("(?i).*(SECRET|PASSWORD|TOKEN|_KEY)");

    /** The names of the configuration keys that name a file with a credential. */
    private static final Pattern SECRET_FILE_KEY = Pattern.compile("(?i).*(secret|key|credentials)(File)?");

    /**
     * Returns the files. Blocks on disk I/O.
     *
     * @throws UncheckedIOException if a file cannot be read
     */
    List<DiagnosticFile> collect() {
        try {
            SecretRedactor redactor = new SecretRedactor(secrets());
            List<DiagnosticFile> files = new ArrayList<>();
            int leftChars = TOTAL_CHARS_MAX;
            for (Map.Entry<String, String> source : contentsByFileName().entrySet()) {
                String text = leftChars > 0
                        ? redactor.redact(source.getValue(), Math.min(FILE_CHARS_MAX, leftChars))
                        : SecretRedactor.TRUNCATED;
                leftChars -= text.length();
                files.add(DiagnosticFile.newBuilder()
                        .setName(source.getKey())
                        .setText(text)
                        .build());
            }
            return files;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Map<String, String> contentsByFileName() throws IOException {
        Map<String, String> sources = new LinkedHashMap<>();
        settings.ifPresent(config -> sources.put("settings.txt", String.join("\n", config.allSettings()) + "\n"));
        // An application that embeds a broker may not have Logback, so load its classes only if it is in use.
        if (LoggerFactory.getILoggerFactory().getClass().getName().contains(".logback.")) {
            RecentLogAppender.recentLogText().ifPresent(events -> sources.put("log.txt", events));
        }
        sources.put("threads.txt", threadDump());
        sources.put("metrics.txt", replica.serverMetrics.scrape());
        sources.put("audit.txt", recentAuditEvents());
        for (Path directory : crashDumpDirectories()) {
            for (String name : CRASH_DUMP_FILES) {
                Path file = directory.resolve(name);
                if (Files.isRegularFile(file, NOFOLLOW_LINKS)) {
                    sources.put("evidence/" + directory.getFileName() + "/" + name, firstLines(file));
                }
            }
        }
        return sources;
    }

    private static String threadDump() {
        StringBuilder text = new StringBuilder("Java " + Runtime.version() + "\n");
        for (ThreadInfo thread : ManagementFactory.getThreadMXBean().dumpAllThreads(false, false)) {
            text.append("\n\"" + thread.getThreadName() + "\" " + thread.getThreadState());
            if (thread.getLockOwnerName() != null) {
                text.append(" on " + thread.getLockName() + " owned by \"" + thread.getLockOwnerName() + "\"");
            }
            text.append('\n');
            Arrays.stream(thread.getStackTrace()).forEach(frame -> text.append("\tat " + frame + "\n"));
        }
        return text.toString();
    }

    /** Newest first. Omits failed logins, because someone may have typed a secret as the user name. */
    private String recentAuditEvents() throws InvalidProtocolBufferException {
        StringBuilder text = new StringBuilder();
        for (AuditEvent event : replica.state.auditLog().newestEvents(0, 0, AUDIT_EVENTS_MAX)) {
            ChangeNote note = ChangeNote.parseFrom(event.details());
            if (note.getKind() == NoteKind.NOTE_KIND_CHANGE || note.getKind() == NoteKind.NOTE_KIND_RIGHTS) {
                String outcome = event.outcome().isEmpty()
                        ? "unknown"
                        : ChangeOutcome.parseFrom(event.outcome().get())
                                .getCode()
                                .name();
                text.append(Instant.ofEpochMilli(event.millis()) + " " + note.getAction() + " " + note.getResource()
                        + " user=" + note.getBy().getUser() + " address="
                        + note.getBy().getAddress() + " outcome="
                        + outcome + " details=" + note.getDetails() + "\n");
            }
        }
        return text.toString();
    }

    /** Returns the directories into which this replica dumped its state after fatal errors, newest first. */
    private List<Path> crashDumpDirectories() throws IOException {
        Path all = replica.context.config.dataDir().resolve("evidence");
        if (!Files.isDirectory(all)) {
            return List.of();
        }
        try (Stream<Path> entries = Files.list(all)) {
            return entries.filter(entry -> Files.isDirectory(entry, NOFOLLOW_LINKS)
                            && CRASH_DUMP_DIRECTORY
                                    .matcher(entry.getFileName().toString())
                                    .matches())
                    .sorted(Comparator.reverseOrder())
                    .limit(CRASH_DUMP_DIRECTORIES_MAX)
                    .toList();
        }
    }

    private static String firstLines(Path file) throws IOException {
        byte[] bytes = read(file, CRASH_DUMP_BYTES_MAX);
        String text = new String(bytes, UTF_8);
        return bytes.length < CRASH_DUMP_BYTES_MAX
                ? text
                : text.substring(0, text.lastIndexOf('\n') + 1) + SecretRedactor.TRUNCATED;
    }

    private static byte[] read(Path file, int bytesMax) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return in.readNBytes(bytesMax);
        }
    }

    /** Returns the users' secrets, and the credentials in this process's environment and key files. */
    private List<String> secrets() throws IOException {
        List<String> secrets = new ArrayList<>(userSecrets());
        System.getenv().forEach((name, value) -> {
            if (SECRET_VARIABLE.matcher(name).matches()) {
                secrets.add(value);
            }
        });
        List<Path> files = new ArrayList<>(List.of(replica.context.config.secretFile()));
        settings.ifPresent(config -> files.addAll(config.filePathsOfMatchingKeys(SECRET_FILE_KEY.asMatchPredicate())));
        for (Path file : files) {
            if (Files.isRegularFile(file)) {
                for (String line : new String(TextFileDecoder.toUtf8(read(file, KEY_FILE_BYTES_MAX)), UTF_8)
                        .lines()
                        .toList()) {
                    secrets.add(line);
                    secrets.add(line.substring(line.indexOf('=') + 1)); // The line may be name=value.
                }
            }
        }
        return secrets;
    }

    private List<String> userSecrets() throws InvalidProtocolBufferException {
        Optional<ReplaceClusterSettings> stored = replica.state.settings().current();
        if (stored.isEmpty()) {
            return List.of();
        }
        ClusterSettings content = ClusterSettings.parseFrom(stored.get().content());
        return UserSecretCipher.of(content, replica.context.secret).stream()
                .flatMap(cipher -> content.getUsersList().stream()
                        .flatMap(user -> user.getSecretsList().stream())
                        .flatMap(encrypted -> cipher.decrypt(encrypted).stream()))
                .map(secret -> new String(secret, UTF_8))
                .toList();
    }
}
