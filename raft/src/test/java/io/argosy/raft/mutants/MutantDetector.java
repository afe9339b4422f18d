package io.argosy.raft.mutants;

import io.argosy.raft.sim.Ledger;
import io.argosy.raft.sim.RaftSimulation;
import io.argosy.raft.sim.ShrunkSeed;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.annotation.Annotation;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.provider.ValueSource;

/** Tries to notice the mutant. Loaded together with it, and called by name from the classes as they are. */
public final class MutantDetector {

    private MutantDetector() {}

    /**
     * Runs seeds until one fails, there were enough of them, this thread has used so much of a core, or the moment has
     * come. Returns how many were run, the seconds of a core that they took, and what the last one said if it failed.
     */
    public static String bySeeds(long first, long seeds, long cpuNanosMax, long endNanos) {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        long startNanos = threads.getCurrentThreadCpuTime();
        String said = "";
        long seed = first;
        while (said.isEmpty()
                && seed - first < seeds
                && threads.getCurrentThreadCpuTime() - startNanos < cpuNanosMax
                && (endNanos == Long.MAX_VALUE || System.nanoTime() < endNanos)) {
            try {
                RaftSimulation.of(seed, new Ledger()).run();
            } catch (AssertionError | RuntimeException e) {
                said = e.toString();
            }
            seed++;
        }
        return (seed - first) + "|" + (threads.getCurrentThreadCpuTime() - startNanos) / 1e9 + "|" + said;
    }

    /** Finds a seed that fails and makes it smaller: {@link io.argosy.raft.sim.ShrunkSeed}, as texts. */
    public static List<String> shrink(int runsMax) {
        return ShrunkSeed.shrinkFirstFailingSeed(1, runsMax).fieldsAsStrings();
    }

    /** Runs one test. Returns what it said, or an empty text if it passed. */
    public static String byScript(String className, String methodName) throws ReflectiveOperationException {
        Class<?> tests = Class.forName(className, true, MutantDetector.class.getClassLoader());
        Method method = findTestMethod(tests, methodName);
        method.setAccessible(true);
        Object instance = instantiate(method.getDeclaringClass());
        List<Path> directories = injectTempDirectories(instance);
        try {
            invokeAnnotated(instance, BeforeEach.class);
            for (Object[] arguments : argumentSetsOf(method)) {
                method.invoke(instance, arguments);
            }
            return "";
        } catch (InvocationTargetException e) {
            return String.valueOf(e.getCause());
        } finally {
            invokeAnnotated(instance, AfterEach.class);
            directories.forEach(MutantDetector::delete);
        }
    }

    /** One without arguments, or one for each number of its {@link ValueSource}. */
    private static List<Object[]> argumentSetsOf(Method method) {
        ValueSource values = method.getAnnotation(ValueSource.class);
        return values == null
                ? List.<Object[]>of(new Object[0])
                : Arrays.stream(values.ints())
                        .mapToObj(value -> new Object[] {value})
                        .toList();
    }

    /** Whether {@link #byScript} can run that test. */
    static boolean canRun(String className, String methodName) throws ReflectiveOperationException {
        Method method =
                findTestMethod(Class.forName(className, false, MutantDetector.class.getClassLoader()), methodName);
        List<Object[]> calls = argumentSetsOf(method);
        return !calls.isEmpty() && calls.get(0).length == method.getParameterCount();
    }

    private static void invokeAnnotated(Object instance, Class<? extends Annotation> kind)
            throws ReflectiveOperationException {
        for (Method method : instance.getClass().getDeclaredMethods()) {
            if (method.isAnnotationPresent(kind)) {
                method.setAccessible(true);
                method.invoke(instance);
            }
        }
    }

    private static List<Path> injectTempDirectories(Object instance) throws ReflectiveOperationException {
        List<Path> directories = new ArrayList<>();
        for (Field field : instance.getClass().getDeclaredFields()) {
            if (field.isAnnotationPresent(TempDir.class)) {
                try {
                    Path directory = Files.createTempDirectory("mutant");
                    field.setAccessible(true);
                    field.set(instance, directory);
                    directories.add(directory);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        }
        return directories;
    }

    private static void delete(Path directory) {
        try (Stream<Path> files = Files.walk(directory)) {
            files.sorted(Comparator.reverseOrder())
                    .forEach(file -> file.toFile().delete());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Also in nested classes. */
    private static Method findTestMethod(Class<?> in, String name) throws NoSuchMethodException {
        for (Method method : in.getDeclaredMethods()) {
            if (method.getName().equals(name)) {
                return method;
            }
        }
        for (Class<?> nested : in.getDeclaredClasses()) {
            try {
                return findTestMethod(nested, name);
            } catch (NoSuchMethodException e) {
                // In another one.
            }
        }
        throw new NoSuchMethodException(in + "." + name);
    }

    private static Object instantiate(Class<?> tests) throws ReflectiveOperationException {
        Constructor<?> constructor = tests.getDeclaredConstructors()[0];
        constructor.setAccessible(true);
        return constructor.getParameterCount() == 0
                ? constructor.newInstance()
                : constructor.newInstance(instantiate(tests.getEnclosingClass()));
    }
}
