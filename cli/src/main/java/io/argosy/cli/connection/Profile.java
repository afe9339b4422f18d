package io.argosy.cli.connection;

import com.fasterxml.jackson.databind.node.TextNode;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.FileProblem;
import io.argosy.client.internal.HostPort;
import io.argosy.server.config.ConfigException;
import io.argosy.server.config.YamlFile;
import io.argosy.wire.text.SavedText;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * How to reach one cluster, under a name. It names the files of secrets, and never holds one.
 *
 * @param options by their long names without dashes; {@code endpoints} is always there
 * @param runsIn of a cluster that {@code argosy dev} or {@code cluster.sh} has started: the folder with a file NAME.pid
 *     for each of its processes
 */
public record Profile(String name, Map<String, String> options, Optional<Path> runsIn) {

    /** The options that a profile can hold, in the order in which they are written and shown. */
    public static final List<String> OPTIONS = List.of(
            "endpoints",
            "secret-file",
            "user",
            "user-secret-file",
            "tls",
            "tls-ca",
            "tls-insecure",
            "tls-certificate",
            "tls-key");

    /** Those that name a file. */
    public static final Set<String> FILES =
            Set.of("secret-file", "user-secret-file", "tls-ca", "tls-certificate", "tls-key");

    private static final Set<String> FLAGS = Set.of("tls", "tls-insecure");
    private static final String RUNS_IN = "runs-in";

    /** @throws IllegalArgumentException if an option is wrong, with the reason */
    public Profile {
        options = Map.copyOf(options);
        if (!options.containsKey("endpoints")) {
            throw new IllegalArgumentException("'endpoints' is missing");
        }
        HostPort.parseList(options.get("endpoints"));
        for (String flag : FLAGS) {
            if (!Set.of("true", "false")
                    .contains(options.getOrDefault(flag, "false").toLowerCase(Locale.ROOT))) {
                throw new IllegalArgumentException("the profile setting '" + flag + "' must be true or false");
            }
        }
    }

    /** Where the cluster is. */
    public String endpoints() {
        return options.getOrDefault("endpoints", "");
    }

    /**
     * A path in the file begins in the file's folder, or after {@code ~/} in the home folder.
     *
     * @throws CommandFailure if it cannot be read, or is wrong
     */
    static Profile read(String name, Path file, Path home) {
        List<String> keys = new ArrayList<>(OPTIONS);
        keys.add(RUNS_IN);
        try {
            Map<String, String> values = new HashMap<>(
                    YamlFile.parse(file.toString(), SavedText.read(file)).texts(keys));
            values.values().removeIf(String::isBlank);
            values.replaceAll((key, text) -> FILES.contains(key) ? path(text, file, home) : text);
            Optional<Path> runsIn = Optional.ofNullable(values.remove(RUNS_IN)).map(Path::of);
            return new Profile(name, values, runsIn);
        } catch (IOException e) {
            throw CommandFailure.usage("cannot read the profile " + file + ": " + FileProblem.of(e));
        } catch (ConfigException e) {
            throw CommandFailure.usage(e.problems().get(0));
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(file + ": "
                    + (e instanceof InvalidPathException
                            ? "the profile contains an invalid file path; correct the paths in the profile"
                            : e.getMessage()));
        }
    }

    private static String path(String text, Path file, Path home) {
        return (text.startsWith("~/") ? home.resolve(text.substring(2)) : file.resolveSibling(text)).toString();
    }

    /** As its file has it. */
    String yaml() {
        StringBuilder text = new StringBuilder();
        OPTIONS.stream().filter(options::containsKey).forEach(key -> line(text, key, options.getOrDefault(key, "")));
        runsIn.ifPresent(folder -> line(text, RUNS_IN, folder.toString()));
        return text.toString();
    }

    /** A text of JSON is one of YAML too. */
    private static void line(StringBuilder text, String key, String value) {
        text.append(key)
                .append(": ")
                .append(FLAGS.contains(key) ? value : new TextNode(value))
                .append('\n');
    }

    /**
     * Whether it is of a cluster on this machine of which no process runs. That is looked up and not noted, because a
     * cluster that is killed notes nothing.
     */
    public boolean hasEnded() {
        return runsIn.filter(folder -> !hasProcess(folder)).isPresent();
    }

    private static boolean hasProcess(Path folder) {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, "*.pid")) {
            for (Path file : files) {
                if (isServer(file, folder)) {
                    return true;
                }
            }
            return false;
        } catch (IOException gone) {
            return false;
        }
    }

    /** The number of a process that has ended may be that of another program by now. */
    private static boolean isServer(Path pidFile, Path folder) throws IOException {
        try {
            return ProcessHandle.of(Long.parseLong(Files.readString(pidFile).strip()))
                    .flatMap(process -> process.info().commandLine())
                    .filter(words -> words.contains("--config " + folder + "/") || words.contains("ArgosyMain dev"))
                    .isPresent();
        } catch (NoSuchFileException | NumberFormatException startsOrStops) {
            return false;
        }
    }
}
