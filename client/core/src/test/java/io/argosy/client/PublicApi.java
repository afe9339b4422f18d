package io.argosy.client;

import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.invoke.MethodType;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * What compiled programs can see of this package, a line for each fact, with types as byte code names them.
 */
final class PublicApi {

    private static final String PACKAGE = PublicApi.class.getPackageName();
    private static final String ABSTRACT = "abstract ";

    private PublicApi() {}

    /**
     * Prints the lines for the client on the class path: {@code public-api.txt} at each release. Lines may come, not
     * go.
     */
    public static void main(String[] args) {
        lines().forEach(System.out::println);
    }

    static Set<String> lines() {
        Set<String> lines = new TreeSet<>();
        for (Class<?> type : types()) {
            lines.add(type.getName() + (type.isInterface() ? " is an interface" : " is a class"));
            if (isExtensible(type)) {
                lines.add(type.getName() + " can be extended");
            }
            Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
                    .forEach(each -> lines.add(type.getName() + " is a " + each.getName()));
            for (Constructor<?> each : type.getDeclaredConstructors()) {
                add(lines, type, each, "<init>" + descriptor(void.class, each) + exceptions(each));
            }
            for (Class<?> from = type;
                    from != null && from.getName().startsWith(PACKAGE);
                    from = from.getSuperclass()) {
                for (Method each : from.getDeclaredMethods()) {
                    add(lines, type, each, each.getName() + descriptor(each.getReturnType(), each) + exceptions(each));
                }
                for (Field each : from.getDeclaredFields()) {
                    add(lines, type, each, each.getName() + " " + each.getType().descriptorString() + constant(each));
                }
            }
        }
        return lines;
    }

    /** Whether a program that implements the type must have this method. */
    static boolean isAskedOfPrograms(String line) {
        return line.contains(" " + ABSTRACT);
    }

    private static void add(Set<String> lines, Class<?> type, Member member, String text) {
        if (member.isSynthetic() && !(member instanceof Method method && method.isBridge())) {
            return;
        }
        int modifiers = member.getModifiers();
        boolean seen = Modifier.isPublic(modifiers) || (Modifier.isProtected(modifiers) && isExtensible(type));
        if (seen) {
            boolean missing = Modifier.isAbstract(modifiers) && isExtensible(type);
            lines.add(
                    type.getName() + " " + (Modifier.isStatic(modifiers) ? "static " : missing ? ABSTRACT : "") + text);
        }
    }

    private static boolean isExtensible(Class<?> type) {
        return !Modifier.isFinal(type.getModifiers())
                && (type.isInterface()
                        || Arrays.stream(type.getDeclaredConstructors())
                                .anyMatch(each -> (each.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) != 0));
    }

    private static String descriptor(Class<?> result, Executable of) {
        return MethodType.methodType(result, of.getParameterTypes()).toMethodDescriptorString();
    }

    private static String exceptions(Executable of) {
        return of.getExceptionTypes().length == 0
                ? ""
                : " throws "
                        + Arrays.stream(of.getExceptionTypes())
                                .map(Class::getName)
                                .collect(joining(", "));
    }

    /** Compilers copy it into programs. */
    private static String constant(Field field) {
        boolean copied = Modifier.isStatic(field.getModifiers())
                && Modifier.isFinal(field.getModifiers())
                && (field.getType().isPrimitive() || field.getType().equals(String.class));
        try {
            return copied && Modifier.isPublic(field.getModifiers()) ? " = " + field.get(null) : "";
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Public types of the package itself; those of internal are no API. */
    private static List<Class<?>> types() {
        try {
            URI place = ArgosyClient.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI();
            Path code = Path.of(place);
            if (Files.isDirectory(code)) {
                return types(code);
            }
            try (FileSystem jar = FileSystems.newFileSystem(URI.create("jar:" + place), Map.of())) {
                return types(jar.getPath("/"));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (URISyntaxException e) {
            throw new IllegalStateException(e);
        }
    }

    private static List<Class<?>> types(Path root) throws IOException {
        try (Stream<Path> files = Files.list(root.resolve(PACKAGE.replace('.', '/')))) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith(".class") && !name.equals("package-info.class"))
                    .<Class<?>>map(name -> load(PACKAGE + "." + name.substring(0, name.length() - ".class".length())))
                    .filter(PublicApi::isVisible)
                    .toList();
        }
    }

    private static boolean isVisible(Class<?> type) {
        for (Class<?> each = type; each != null; each = each.getEnclosingClass()) {
            if (!Modifier.isPublic(each.getModifiers())) {
                return false;
            }
        }
        return true;
    }

    private static Class<?> load(String name) {
        try {
            return Class.forName(name, false, PublicApi.class.getClassLoader());
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException(e);
        }
    }
}
