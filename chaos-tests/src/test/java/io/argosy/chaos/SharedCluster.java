package io.argosy.chaos;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.StoreScope;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Provides one {@link TestCluster} with default settings to all classes that are extended with it. Each class uses its
 * own topics and groups. It may kill servers, but must leave their data and configuration intact, or else {@link #stop} it.
 */
final class SharedCluster implements BeforeAllCallback, ParameterResolver {

    private static final String EXTENSION_STORE_KEY = "cluster";
    private static final Namespace NAMESPACE = Namespace.create(SharedCluster.class);

    /** JUnit would report a failed assumption in {@link #resolveParameter} as an error. */
    @Override
    public void beforeAll(ExtensionContext context) {
        TestCluster.assumeSupported();
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == TestCluster.class;
    }

    @Override
    public TestCluster resolveParameter(ParameterContext parameter, ExtensionContext context) {
        TestCluster cluster = context.getStore(StoreScope.LAUNCHER_SESSION, NAMESPACE)
                .computeIfAbsent(EXTENSION_STORE_KEY, key -> TestCluster.start("shared"), TestCluster.class);
        // The previous class may have killed servers.
        cluster.startStoppedServers();
        return cluster;
    }

    /** Returns whether the class, or the class that it is nested in, uses the shared cluster. */
    static boolean isUsedBy(Class<?> testClass) {
        return Stream.of(testClass.getNestHost().getAnnotationsByType(ExtendWith.class))
                .anyMatch(extension -> List.of(extension.value()).contains(SharedCluster.class));
    }

    /** Stops the shared cluster if it runs. The next class that needs it gets a new one. */
    static void stop(ExtensionContext context) {
        TestCluster cluster =
                context.getStore(StoreScope.LAUNCHER_SESSION, NAMESPACE).remove(EXTENSION_STORE_KEY, TestCluster.class);
        if (cluster != null) {
            cluster.close();
        }
    }
}
