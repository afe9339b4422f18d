package io.argosy.raft.mutants;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import javax.tools.FileObject;
import javax.tools.ForwardingJavaFileManager;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileManager;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.StandardLocation;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;

/** Loads all classes of a module again, tests included, with one source compiled from changed text. */
public final class MutatedClasses extends ClassLoader {

    /** One for all mutants: to open the class path takes longer than to compile a source. */
    private static final JavaFileManager CLASS_PATH = classPath();

    /** The classes as they are, by their names. */
    private static final Map<String, byte[]> ORIGINAL_CLASSES = new ConcurrentHashMap<>();

    private final String packagePrefix;
    private final Map<String, byte[]> compiledClasses;

    private MutatedClasses(String packagePrefix, Map<String, byte[]> compiledClasses) {
        super(MutatedClasses.class.getClassLoader());
        this.packagePrefix = packagePrefix;
        this.compiledClasses = compiledClasses;
    }

    /**
     * @param packagePrefix what the names of the module's classes begin with
     * @throws IllegalStateException if the text does not compile
     */
    public static MutatedClasses of(String packagePrefix, String className, String source) {
        return of(packagePrefix, Map.of(className, source));
    }

    /** With several sources changed; by the names of their classes. */
    static synchronized MutatedClasses of(String packagePrefix, Map<String, String> sources) {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        Map<String, ByteArrayOutputStream> outputs = new TreeMap<>();
        List<JavaFileObject> units = new ArrayList<>();
        sources.forEach((className, source) -> units.add(compilationUnit(className, source)));
        StringBuilder errors = new StringBuilder();
        boolean fine = compiler.getTask(
                        null,
                        new InMemoryFileManager(CLASS_PATH, outputs),
                        problem -> errors.append(problem).append('\n'),
                        List.of("-nowarn", "-proc:none"),
                        null,
                        units)
                .call();
        if (!fine) {
            throw new IllegalStateException("these mutants do not compile:\n" + errors);
        }
        Map<String, byte[]> compiled = new TreeMap<>();
        outputs.forEach((name, bytes) -> compiled.put(name, bytes.toByteArray()));
        return new MutatedClasses(packagePrefix, compiled);
    }

    private static JavaFileManager classPath() {
        JavaFileManager files = ToolProvider.getSystemJavaCompiler().getStandardFileManager(null, null, null);
        files.handleOption(
                "-classpath", List.of(System.getProperty("java.class.path")).iterator());
        return files;
    }

    private static JavaFileObject compilationUnit(String className, String source) {
        return new SimpleJavaFileObject(
                URI.create("string:///" + className.replace('.', '/') + ".java"), JavaFileObject.Kind.SOURCE) {
            @Override
            public CharSequence getCharContent(boolean ignoreEncodingErrors) {
                return source;
            }
        };
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.startsWith(packagePrefix)) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            if (loaded == null) {
                byte[] bytes = bytesOf(name);
                loaded = defineClass(name, bytes, 0, bytes.length);
            }
            return loaded;
        }
    }

    private byte[] bytesOf(String name) throws ClassNotFoundException {
        byte[] known = compiledClasses.getOrDefault(name, ORIGINAL_CLASSES.get(name));
        if (known != null) {
            return known;
        }
        try (InputStream in = getParent().getResourceAsStream(name.replace('.', '/') + ".class")) {
            if (in == null) {
                throw new ClassNotFoundException(name);
            }
            byte[] bytes = in.readAllBytes();
            ORIGINAL_CLASSES.put(name, bytes);
            return bytes;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static final class InMemoryFileManager extends ForwardingJavaFileManager<JavaFileManager> {
        private final Map<String, ByteArrayOutputStream> outputs;

        InMemoryFileManager(JavaFileManager files, Map<String, ByteArrayOutputStream> outputs) {
            super(files);
            this.outputs = outputs;
        }

        @Override
        public JavaFileObject getJavaFileForOutput(
                Location location, String className, JavaFileObject.Kind kind, @Nullable FileObject sibling) {
            if (location != StandardLocation.CLASS_OUTPUT) {
                throw new IllegalArgumentException("output to " + location);
            }
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            outputs.put(className, bytes);
            return new SimpleJavaFileObject(URI.create("memory:///" + className.replace('.', '/') + ".class"), kind) {
                @Override
                public OutputStream openOutputStream() {
                    return bytes;
                }
            };
        }
    }
}
