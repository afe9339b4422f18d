package io.argosy.api;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.lang.invoke.MethodType;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;

/** Lists what compiled programs can use of some packages, one fact per line, with types as bytecode names them. */
final class PublicApi {

    /** Replaces the name of a type that is not public API, and may therefore be renamed. */
    static final String INTERNAL_TYPE_PLACEHOLDER = "internal";

    /** The prefix of the packages that {@code argosy-test} bundles, including the embedded cluster. */
    private static final String RELOCATED_PREFIX = "io.argosy.shaded.test.";

    private static final Pattern ARGOSY_TYPE = Pattern.compile("io[./]argosy[./][\\w./$]+");
    private static final String ABSTRACT_MODIFIER = "abstract ";

    private PublicApi() {}

    static Set<String> signatureLines(Set<String> packages) throws IOException {
        Set<String> lines = new TreeSet<>();
        for (String name : packages) {
            for (String line : signatureLinesOf(publicTypesIn(name))) {
                lines.add(ARGOSY_TYPE
                        .matcher(line)
                        .replaceAll(
                                type -> Matcher.quoteReplacement(publicTypeNameOrPlaceholder(type.group(), packages))));
            }
        }
        return lines;
    }

    private static String publicTypeNameOrPlaceholder(String type, Set<String> packages) {
        String original =
                type.replace('/', '.').startsWith(RELOCATED_PREFIX) ? type.substring(RELOCATED_PREFIX.length()) : type;
        return packages.contains(packageOf(original.replace('/', '.'))) ? original : INTERNAL_TYPE_PLACEHOLDER;
    }

    static String packageOf(String type) {
        return type.substring(0, type.lastIndexOf('.'));
    }

    private static Set<String> signatureLinesOf(List<Class<?>> types) {
        Set<String> lines = new TreeSet<>();
        for (Class<?> type : types) {
            lines.add(type.getName() + (type.isInterface() ? " is an interface" : " is a class"));
            if (isExtensible(type)) {
                lines.add(type.getName() + " can be extended");
            }
            supertypes(type)
                    .filter(PublicApi::isVisible)
                    .forEach(each -> lines.add(type.getName() + " is a " + each.getName()));
            for (Constructor<?> constructor : type.getDeclaredConstructors()) {
                addMemberSignature(
                        lines,
                        type,
                        constructor,
                        "<init>" + methodDescriptorOf(void.class, constructor) + throwsClause(constructor));
            }
            for (Class<?> from = type;
                    from != null && from.getName().startsWith(type.getPackageName());
                    from = from.getSuperclass()) {
                for (Method method : from.getDeclaredMethods()) {
                    addMemberSignature(
                            lines,
                            type,
                            method,
                            method.getName()
                                    + methodDescriptorOf(method.getReturnType(), method)
                                    + throwsClause(method));
                }
                for (Field field : from.getDeclaredFields()) {
                    addMemberSignature(
                            lines,
                            type,
                            field,
                            field.getName() + " " + field.getType().descriptorString() + constantValue(field));
                }
            }
        }
        return lines;
    }

    private static Stream<Class<?>> supertypes(Class<?> type) {
        return Stream.<Class<?>>concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
                .flatMap(each -> each.getName().startsWith(type.getPackageName())
                        ? Stream.concat(Stream.of(each), supertypes(each))
                        : Stream.of(each));
    }

    /** Whether a program that implements the type must have this method. */
    static boolean isAbstractMethod(String line) {
        return line.contains(" " + ABSTRACT_MODIFIER);
    }

    private static void addMemberSignature(Set<String> lines, Class<?> type, Member member, String text) {
        if (member.isSynthetic() && !(member instanceof Method method && method.isBridge())) {
            return;
        }
        int modifiers = member.getModifiers();
        boolean seen = Modifier.isPublic(modifiers) || (Modifier.isProtected(modifiers) && isExtensible(type));
        if (seen) {
            boolean missing = Modifier.isAbstract(modifiers)
                    && isExtensible(type)
                    && !(member instanceof Method element && element.getDefaultValue() != null);
            lines.add(type.getName() + " "
                    + (Modifier.isStatic(modifiers) ? "static " : missing ? ABSTRACT_MODIFIER : "") + text);
        }
    }

    private static boolean isExtensible(Class<?> type) {
        return !Modifier.isFinal(type.getModifiers())
                && (type.isInterface()
                        || Arrays.stream(type.getDeclaredConstructors())
                                .anyMatch(constructor ->
                                        (constructor.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) != 0));
    }

    private static String methodDescriptorOf(Class<?> result, Executable of) {
        return MethodType.methodType(result, of.getParameterTypes()).toMethodDescriptorString();
    }

    private static String throwsClause(Executable of) {
        return of.getExceptionTypes().length == 0
                ? ""
                : " throws "
                        + Arrays.stream(of.getExceptionTypes())
                                .map(Class::getName)
                                .collect(joining(", "));
    }

    /** Compilers copy it into programs. */
    private static String constantValue(Field field) {
        boolean copied = Modifier.isStatic(field.getModifiers())
                && Modifier.isFinal(field.getModifiers())
                && (field.getType().isPrimitive() || field.getType().equals(String.class));
        try {
            return copied && Modifier.isPublic(field.getModifiers()) ? " = " + field.get(null) : "";
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns the public types of a package, without its subpackages. */
    private static List<Class<?>> publicTypesIn(String packageName) throws IOException {
        List<Class<?>> types = new ArrayList<>();
        for (String name : List.of(packageName, RELOCATED_PREFIX + packageName)) {
            String pattern = "classpath*:" + name.replace('.', '/') + "/*.class";
            for (Resource file : new PathMatchingResourcePatternResolver().getResources(pattern)) {
                if (!file.getURL().getPath().contains("/test-classes/")) {
                    types.add(
                            load(name + "." + requireNonNull(file.getFilename()).replace(".class", "")));
                }
            }
        }
        return types.stream().filter(PublicApi::isVisible).toList();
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
