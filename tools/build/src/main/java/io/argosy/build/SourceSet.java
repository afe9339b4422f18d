package io.argosy.build;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The main or test sources of a module, and Maven's directory for their class files. A type is named by the path of its
 * source file without the suffix, such as {@code io/argosy/broker/Broker}, and includes its nested classes.
 */
record SourceSet(Path sources, Path classes) {

    Set<String> types() throws IOException {
        return filesByType(sources, ".java").keySet();
    }

    Path sourceFile(String type) {
        return sources.resolve(type + ".java");
    }

    /** Returns the types whose source file has changed since it was compiled. */
    List<String> staleTypes() throws IOException {
        List<String> stale = new ArrayList<>();
        for (String type : types()) {
            Path classFile = classes.resolve(type + ".class");
            // Unlike the modification time, this time also advances when an older file is moved into place.
            FileTime changed = (FileTime) Files.getAttribute(sourceFile(type), "unix:ctime");
            if (!Files.exists(classFile) || changed.compareTo(Files.getLastModifiedTime(classFile)) > 0) {
                stale.add(type);
            }
        }
        return stale;
    }

    /** Makes both this tool and Maven compile the type again. */
    void markStale(String type) throws IOException {
        Path classFile = classes.resolve(type + ".class");
        if (Files.exists(classFile)) {
            Files.setLastModifiedTime(classFile, FileTime.fromMillis(1000));
        }
    }

    Map<String, List<Path>> classFilesByType() throws IOException {
        return filesByType(classes, ".class");
    }

    private static Map<String, List<Path>> filesByType(Path root, String suffix) throws IOException {
        Map<String, List<Path>> filesByType = new TreeMap<>();
        try (Stream<Path> files = Files.isDirectory(root) ? Files.walk(root) : Stream.empty()) {
            files.filter(file -> file.toString().endsWith(suffix)).sorted().forEach(file -> {
                String name = root.relativize(file).toString();
                int end = name.contains("$") ? name.indexOf('$') : name.length() - suffix.length();
                filesByType
                        .computeIfAbsent(name.substring(0, end), type -> new ArrayList<>())
                        .add(file);
            });
        }
        return filesByType;
    }
}
