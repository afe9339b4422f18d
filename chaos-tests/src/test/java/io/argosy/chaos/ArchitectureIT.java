package io.argosy.chaos;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Enforces the module dependencies in ARCHITECTURE.md. Changing one is a design decision. */
class ArchitectureIT {

    /** The other modules that each module may use. */
    private static final Map<String, List<String>> ALLOWED_DEPENDENCIES = Map.ofEntries(
            Map.entry("archive", List.of()),
            Map.entry("proto", List.of()),
            Map.entry("server", List.of("proto", "wire")),
            Map.entry("wire", List.of("proto")),
            Map.entry("raft", List.of("proto", "wire")),
            Map.entry("client", List.of("proto", "wire")),
            Map.entry("benchmarks", List.of("proto", "wire", "client")),
            Map.entry("admin", List.of("proto", "wire", "client")),
            Map.entry("console", List.of("proto", "wire", "client", "admin")),
            Map.entry("namesrv", List.of("proto", "wire", "server")),
            Map.entry("broker", List.of("proto", "wire", "server", "raft", "archive")),
            Map.entry("embedded", List.of("proto", "wire", "server", "raft", "archive", "namesrv", "broker")));

    /**
     * The production class files by path. A class file names every class that it uses, and searching for those names is
     * much faster than importing all modules into ArchUnit.
     */
    private static final Map<String, String> CLASS_FILES = new TreeMap<>();

    private static final Pattern NETTY_IMPORT = Pattern.compile("import (static )?io\\.grpc\\.netty\\.shaded\\.");

    @BeforeAll
    static void readClassPath() throws IOException {
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            Path path = Path.of(entry);
            if (path.endsWith("classes")) {
                readClassFiles(path);
            } else if (String.valueOf(path.getFileName()).matches("argosy-.*(?<!-tests)\\.jar")) {
                try (FileSystem jar = FileSystems.newFileSystem(path)) {
                    readClassFiles(jar.getPath("/"));
                }
            }
        }
    }

    @AfterAll
    static void releaseMemory() {
        CLASS_FILES.clear();
    }

    private static void readClassFiles(Path root) throws IOException {
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.toList()) {
                String name = root.relativize(file).toString().replace(File.separatorChar, '/');
                // The module proto is generated, and built without any other module.
                if (name.matches("io/argosy/(?!proto/).*\\.class")) {
                    CLASS_FILES.put(name, Files.readString(file, ISO_8859_1));
                }
            }
        }
    }

    static Stream<String> modules() {
        return ALLOWED_DEPENDENCIES.keySet().stream()
                .filter(module -> !module.equals("proto"))
                .sorted();
    }

    @ParameterizedTest
    @MethodSource("modules")
    void moduleHasOnlyAllowedDependencies(String module) {
        String prefix = "io/argosy/" + module + "/";
        assertThat(usersOf(prefix, name -> name.startsWith(prefix)))
                .as("classes of %s on the class path", module)
                .isNotEmpty();
        for (String other : ALLOWED_DEPENDENCIES.keySet()) {
            if (!other.equals(module)
                    && !ALLOWED_DEPENDENCIES.getOrDefault(module, List.of()).contains(other)) {
                assertThat(usersOf("io/argosy/" + other + "/", name -> name.startsWith(prefix)))
                        .as("classes of %s that use %s", module, other)
                        .isEmpty();
            }
        }
    }

    @Test
    void onlyTheS3StoreUsesTheAwsSdk() {
        String store = "io/argosy/archive/s3/";
        assertThat(usersOf("software/amazon/", name -> true)).isNotEmpty().allMatch(name -> name.startsWith(store));
        assertThat(usersOf(store, name -> !name.startsWith(store))).isEmpty();
    }

    /** These classes are not part of gRPC's API, so each upgrade of gRPC can break their users. */
    @Test
    void onlyTheNetworkPackagesImportTheShadedNetty() throws IOException {
        Set<String> packages = new TreeSet<>();
        List<Path> roots = new ArrayList<>();
        for (String parent : List.of("", "client", "libs", "tools")) {
            try (Stream<Path> modules = Files.list(Path.of(TestCluster.requiredProperty("argosy.home"), parent))) {
                modules.filter(module -> !module.endsWith("chaos-tests"))
                        .map(module -> module.resolve("src/main/java"))
                        .filter(Files::isDirectory)
                        .forEach(roots::add);
            }
        }
        for (Path root : roots) {
            try (Stream<Path> files = Files.walk(root)) {
                for (Path file :
                        files.filter(path -> path.toString().endsWith(".java")).toList()) {
                    String source = Files.readString(file);
                    if (NETTY_IMPORT.matcher(source).find()) {
                        packages.add(source.replaceFirst("(?s).*?package io\\.argosy\\.([\\w.]+);.*", "$1"));
                    }
                }
            }
        }
        assertThat(packages)
                .containsExactly(
                        "broker.protocol.kafka",
                        "client.internal",
                        "raft.transport",
                        "server.listener",
                        "server.remoting",
                        "wire.auth",
                        "wire.grpc",
                        "wire.tls");
    }

    @Test
    void serversAndClientDoNotUseTheRocketMqClientPackage() {
        assertThat(usersOf("apache/rocketmq/v2/", name -> !name.startsWith("io/argosy/chaos/")))
                .isEmpty();
    }

    private static List<String> usersOf(String packagePath, Predicate<String> fileFilter) {
        return CLASS_FILES.entrySet().stream()
                .filter(file ->
                        fileFilter.test(file.getKey()) && file.getValue().contains(packagePath))
                .map(Map.Entry::getKey)
                .toList();
    }
}
