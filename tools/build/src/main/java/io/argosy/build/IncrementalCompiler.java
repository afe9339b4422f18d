package io.argosy.build;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;

/**
 * Compiles changed source files into Maven's output directories. If a signature or a constant of a type changes, the
 * types that use it are compiled again too. The only state is the time of each class file, so Maven and this tool can
 * take turns.
 */
final class IncrementalCompiler {

    /** The options of pom.xml. */
    private static final String OPTIONS = "--release 25 -g -parameters -proc:none -encoding UTF-8 -Xpkginfo:always"
            + " -XDstringConcat=inline -Werror -Xlint:all,-processing,-options,-classfile,-serial,-path";

    private static final Pattern SUPERTYPES = Pattern.compile("\\b(?:class|interface|enum|record) \\w+([^{;]*)\\{");
    private static final Pattern LOCAL_CLASS = Pattern.compile("\\$\\d");

    /** A source set uses only those before it. */
    private final List<SourceSet> sourceSets;

    private final Path root;
    private final PrintWriter out;

    IncrementalCompiler(Path root, PrintWriter out) throws IOException {
        this.root = root;
        this.out = out;
        this.sourceSets = MavenModule.list(root).stream()
                .filter(module -> !module.name().equals("proto")) // Maven generates its sources.
                .flatMap(module -> Stream.of(module.code(), module.tests()))
                .toList();
    }

    /** The arguments are module directories. Without any, this only deletes the classes of deleted source files. */
    public static void main(String[] modules) throws IOException {
        var compiler = new IncrementalCompiler(Path.of("").toRealPath(), new PrintWriter(System.out, true, UTF_8));
        System.exit(compiler.compile(List.of(modules)) ? 0 : 1);
    }

    /** Compiles everything that the tests of the modules need. Returns false after a compilation error. */
    boolean compile(List<String> modules) throws IOException {
        Set<String> needed = new HashSet<>();
        for (String module : modules) {
            addWithClassPath(root.resolve(module).resolve("target/test-classes"), needed);
        }
        for (SourceSet set : sourceSets) {
            deleteClassesWithoutSource(set);
            if (needed.contains(set.classes().toString())) {
                for (List<String> stale = set.staleTypes(); !stale.isEmpty(); stale = set.staleTypes()) {
                    if (!compile(set, stale)) {
                        return false;
                    }
                }
            }
        }
        return true;
    }

    /** Test classes on a class path can need further ones, which Maven omits because test dependencies are not transitive. */
    private static void addWithClassPath(Path testClasses, Set<String> needed) throws IOException {
        for (String entry : classPath(testClasses)) {
            if (needed.add(entry) && Path.of(entry).endsWith("target/test-classes")) {
                addWithClassPath(Path.of(entry), needed);
            }
        }
    }

    private boolean compile(SourceSet set, List<String> types) throws IOException {
        out.println("==> compiling " + (types.size() == 1 ? simpleName(types.get(0)) : types.size() + " files") + " in "
                + root.relativize(set.sources()));
        FileTime started = FileTime.from(Instant.now());
        Path output = Files.createTempDirectory(set.classes().getParent(), "compiling");
        try {
            List<String> arguments = new ArrayList<>(List.of(OPTIONS.split(" ")));
            arguments.addAll(List.of("-d", output.toString(), "-sourcepath", output.toString()));
            arguments.addAll(List.of("-cp", String.join(File.pathSeparator, classPath(set.classes()))));
            types.forEach(type -> arguments.add(set.sourceFile(type).toString()));
            if (!run("javac", arguments, out)) {
                return false;
            }
            SourceSet compiled = new SourceSet(set.sources(), output);
            Set<String> declared = compiled.classFilesByType().keySet();
            List<String> mismatches = Stream.concat(types.stream(), declared.stream())
                    .filter(type -> !types.contains(type) || !declared.contains(type))
                    .toList();
            if (!mismatches.isEmpty()) {
                out.println("Each source file must declare one top-level type that matches its path: " + mismatches);
                return false;
            }
            replaceClasses(set, compiled, started);
            return true;
        } finally {
            try (Stream<Path> files = Files.walk(output)) {
                deleteAll(files.sorted(Comparator.reverseOrder()).toList());
            }
        }
    }

    /** Marks the users first, so that an interrupted run leaves no outdated class unmarked. */
    private void replaceClasses(SourceSet set, SourceSet compiled, FileTime started) throws IOException {
        Map<String, List<Path>> before = set.classFilesByType();
        Map<String, List<Path>> after = compiled.classFilesByType();
        Set<String> changed = new HashSet<>();
        for (var type : after.entrySet()) {
            List<Path> old = before.get(type.getKey());
            if (old != null && !haveSameSignatures(old, type.getValue())) {
                changed.add(type.getKey());
            }
        }
        markUsersStale(set, changed);
        for (var type : after.entrySet()) {
            deleteAll(before.getOrDefault(type.getKey(), List.of()));
            for (Path file : type.getValue()) {
                Path target = set.classes().resolve(compiled.classes().relativize(file));
                Files.createDirectories(target.getParent());
                // A file that was edited during the compilation stays stale.
                Files.move(Files.setLastModifiedTime(file, started), target);
            }
        }
    }

    private void deleteClassesWithoutSource(SourceSet set) throws IOException {
        Map<String, List<Path>> deleted = set.classFilesByType();
        deleted.keySet().removeIf(type -> Files.exists(set.sourceFile(type)));
        markUsersStale(set, deleted.keySet());
        deleteAll(deleted.values().stream().flatMap(List::stream).toList());
    }

    /** A subtype inherits the change, so its users are marked too. */
    private void markUsersStale(SourceSet origin, Set<String> changedTypes) throws IOException {
        Set<String> visited = new HashSet<>();
        Set<String> changed = changedTypes;
        while (visited.addAll(changed)) {
            Set<String> subtypes = new HashSet<>();
            for (SourceSet set : sourceSets.subList(sourceSets.indexOf(origin), sourceSets.size())) {
                for (var type : set.classFilesByType().entrySet()) {
                    Path sourceFile = set.sourceFile(type.getKey());
                    String source = Files.exists(sourceFile) ? read(List.of(sourceFile)) : "";
                    String bytecode = read(type.getValue());
                    for (String used : changed) {
                        // A constant in an annotation appears only in the source, and an inferred type only in the
                        // bytecode.
                        if (bytecode.contains(used) || refersTo(source, used)) {
                            set.markStale(type.getKey());
                            if (mayExtend(source, used)) {
                                subtypes.add(type.getKey());
                            }
                        }
                    }
                }
            }
            subtypes.removeAll(visited);
            changed = subtypes;
        }
    }

    private static boolean refersTo(String source, String type) {
        return source.contains(simpleName(type))
                && source.contains(
                        type.substring(0, Math.max(0, type.lastIndexOf('/'))).replace('/', '.'));
    }

    /** An imported nested class can be extended without the name of its enclosing type. */
    private static boolean mayExtend(String source, String type) {
        boolean importsMember = source.contains(type.replace('/', '.') + '.');
        return SUPERTYPES
                .matcher(source)
                .results()
                .map(header -> header.group(1).split("\\b(extends|implements)\\b", 2))
                .anyMatch(parts -> parts.length == 2 && (importsMember || parts[1].contains(simpleName(type))));
    }

    private static boolean haveSameSignatures(List<Path> before, List<Path> after) throws IOException {
        return read(before).equals(read(after)) || signatures(before).equals(signatures(after));
    }

    /** An unreadable class file yields an error text, and thus counts as changed. */
    private static String signatures(List<Path> classFiles) {
        List<String> arguments = new ArrayList<>(List.of("-package", "-constants"));
        classFiles.stream()
                .filter(file ->
                        !LOCAL_CLASS.matcher(file.getFileName().toString()).find())
                .forEach(file -> arguments.add(file.toString()));
        StringWriter text = new StringWriter();
        run("javap", arguments, new PrintWriter(text));
        return text.toString();
    }

    private static List<String> classPath(Path classes) throws IOException {
        List<String> entries = new ArrayList<>(
                List.of(classes.toString(), classes.resolveSibling("classes").toString()));
        entries.addAll(List.of(
                Files.readString(classes.resolveSibling("test-classpath")).split(File.pathSeparator)));
        return entries;
    }

    private static boolean run(String tool, List<String> arguments, PrintWriter out) {
        return ToolProvider.findFirst(tool).orElseThrow().run(out, out, arguments.toArray(String[]::new)) == 0;
    }

    private static String simpleName(String type) {
        return type.substring(type.lastIndexOf('/') + 1);
    }

    private static String read(List<Path> files) throws IOException {
        StringBuilder content = new StringBuilder();
        for (Path file : files) {
            content.append(Files.readString(file, ISO_8859_1));
        }
        return content.toString();
    }

    private static void deleteAll(List<Path> files) throws IOException {
        for (Path file : files) {
            Files.delete(file);
        }
    }
}
