package io.argosy.guides;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.client.ArgosyClient;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.io.StringWriter;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;

/** Compiles and runs Java blocks: whole programs, a few lines as part of a {@link Snippet}, or tests. */
final class Programs implements AutoCloseable {

    private static final Pattern PUBLIC_CLASS = Pattern.compile("public class (\\w+)");

    /** What an editor adds by itself. */
    private static final String SNIPPET_TEMPLATE = """
            import static java.nio.charset.StandardCharsets.UTF_8;
            import io.argosy.client.*;
            import java.time.*;
            public class Part extends io.argosy.guides.Snippet {
                public Part(String endpoints) { super(endpoints); }
                @Override protected void run() throws Exception {
            %s
                }
            }
            """;

    private static final Pattern TEST_CLASS = Pattern.compile("@ArgosyTest\\s+class (\\w+)");

    private static final String TEST_PREAMBLE = """
            import static java.nio.charset.StandardCharsets.UTF_8;
            import static org.junit.jupiter.api.Assertions.*;
            import io.argosy.client.*;
            import io.argosy.test.*;
            import java.time.*;
            import java.util.*;
            import org.junit.jupiter.api.Test;
            """;

    /** Its jar has a packed client and servers of its own, which must not be on one class path with ours. */
    private static final Path TEST_KIT_PATH = Page.ROOT.resolve("client/junit/src/main/java");

    /** Each needs three replicas of its own, so the ordinary run only compiles them. */
    private static final boolean RUNS_JUNIT_SNIPPETS = LongRun.ENABLED;

    private final String endpoints;
    private final Path directory;
    private final JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();

    /** Shared by all blocks, so that the jars on the class path are indexed only once. */
    private final StandardJavaFileManager files = compiler.getStandardFileManager(null, null, UTF_8);

    Programs(String endpoints, Path directory) {
        this.endpoints = endpoints;
        this.directory = directory;
    }

    void run(Page.Block block) throws Exception {
        Matcher test = TEST_CLASS.matcher(block.text());
        if (test.find()) {
            runTest(block, test.group(1));
            return;
        }
        String text = block.text().replace("127.0.0.1:8081", endpoints);
        Matcher whole = PUBLIC_CLASS.matcher(text);
        boolean isWhole = whole.find();
        String name = isWhole ? whole.group(1) : "Part";
        Path classes = Files.createTempDirectory(directory, name);
        compile(
                Files.writeString(
                        classes.resolve(name + ".java"), isWhole ? text : SNIPPET_TEMPLATE.replace("%s", text)),
                block);
        try (URLClassLoader loader = new URLClassLoader(
                new URL[] {classes.toUri().toURL()}, getClass().getClassLoader())) {
            Class<?> program = loader.loadClass(name);
            if (isWhole) {
                program.getMethod("main", String[].class).invoke(null, (Object) new String[0]);
            } else {
                try (Snippet part =
                        (Snippet) program.getConstructor(String.class).newInstance(endpoints)) {
                    part.run();
                }
            }
        }
    }

    private void runTest(Page.Block block, String name) throws Exception {
        Path classes = Files.createTempDirectory(directory, name);
        String imports = block.text().startsWith("import ") ? "" : TEST_PREAMBLE;
        compile(Files.writeString(classes.resolve(name + ".java"), imports + block.text()), block);
        if (!RUNS_JUNIT_SNIPPETS) {
            return;
        }
        try (URLClassLoader loader = new URLClassLoader(
                new URL[] {classes.toUri().toURL()}, getClass().getClassLoader())) {
            Constructor<?> constructor = loader.loadClass(name).getDeclaredConstructor();
            constructor.setAccessible(true);
            List<Method> tests = Stream.of(constructor.getDeclaringClass().getDeclaredMethods())
                    .filter(method -> method.isAnnotationPresent(Test.class))
                    .toList();
            assertThat(tests).as(block.location()).isNotEmpty();
            for (Method test : tests) {
                invoke(test, constructor.newInstance(), loader.loadClass("io.argosy.test.ArgosyCluster"));
            }
        }
    }

    private static void invoke(Method test, Object instance, Class<?> kit) throws Exception {
        try (AutoCloseable cluster = (AutoCloseable) kit.getMethod("start").invoke(null);
                ArgosyClient client =
                        ((ArgosyClient.Builder) kit.getMethod("client").invoke(cluster)).build()) {
            test.setAccessible(true);
            test.invoke(
                    instance,
                    Stream.of(test.getParameterTypes())
                            .map(type -> type.equals(kit) ? cluster : client)
                            .toArray());
        }
    }

    private void compile(Path source, Page.Block block) {
        StringWriter told = new StringWriter();
        List<String> options = List.of(
                "-proc:none",
                RUNS_JUNIT_SNIPPETS ? "-implicit:class" : "-implicit:none",
                "-sourcepath",
                TEST_KIT_PATH.toString(),
                "-d",
                source.getParent().toString(),
                "-cp",
                System.getProperty("java.class.path"));
        boolean compiled = compiler.getTask(told, files, null, options, null, files.getJavaFileObjects(source))
                .call();
        assertThat(compiled).as("%s: %s", block.location(), told).isTrue();
    }

    @Override
    public void close() throws IOException {
        files.close();
    }
}
