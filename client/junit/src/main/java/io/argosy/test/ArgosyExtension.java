package io.argosy.test;

import io.argosy.client.ArgosyClient;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.TestInstanceFactoryContext;
import org.junit.jupiter.api.extension.TestInstancePostProcessor;
import org.junit.jupiter.api.extension.TestInstancePreConstructCallback;
import org.junit.jupiter.api.extension.TestInstancePreDestroyCallback;
import org.junit.platform.commons.support.AnnotationSupport;

/** The JUnit extension behind {@link ArgosyTest}. It uses only APIs that exist in every JUnit version since 5.10. */
final class ArgosyExtension
        implements TestInstancePreConstructCallback,
                TestInstancePostProcessor,
                TestInstancePreDestroyCallback,
                BeforeAllCallback,
                ParameterResolver,
                AfterEachCallback,
                AfterAllCallback {

    private static final Namespace NAMESPACE = Namespace.create(ArgosyExtension.class);

    /**
     * The client that was injected into the test class constructor currently running on this thread. It is tracked so
     * that it can be closed with the test instance. By default, JUnit would tie it to the test class, so that all tests
     * would share one client and its consumers.
     */
    private static final ThreadLocal<@Nullable ArgosyClient> CONSTRUCTOR_INJECTED_CLIENT = new ThreadLocal<>();

    private final Map<Object, ArgosyClient> clientsByTestInstance =
            Collections.synchronizedMap(new IdentityHashMap<>());

    /**
     * Starts the cluster before the test instance is constructed. {@link #beforeAll} would be too late, because with
     * the per-class lifecycle, JUnit creates the test instance and Spring's context first.
     */
    @Override
    public void preConstructTestInstance(TestInstanceFactoryContext factory, ExtensionContext context) {
        CONSTRUCTOR_INJECTED_CLIENT.remove(); // Clear a client that an earlier, failed constructor left behind.
        cluster(context);
    }

    @Override
    public void postProcessTestInstance(Object instance, ExtensionContext context) {
        ArgosyClient client = CONSTRUCTOR_INJECTED_CLIENT.get();
        if (client != null) {
            CONSTRUCTOR_INJECTED_CLIENT.remove();
            clientsByTestInstance.put(instance, client);
        }
    }

    @Override
    public void preDestroyTestInstance(ExtensionContext context) {
        TestInstancePreDestroyCallback.preDestroyTestInstances(
                context,
                instance -> Optional.ofNullable(clientsByTestInstance.remove(instance))
                        .ifPresent(ArgosyClient::close));
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        cluster(context);
    }

    /**
     * Accepts parameters of the cluster and client types. Annotated parameters, such as those with Spring's
     * {@code Autowired}, are left to other extensions.
     */
    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        Executable of = parameter.getDeclaringExecutable();
        boolean annotated = parameter.getParameter().getAnnotations().length > 0
                || (of instanceof Constructor && of.getAnnotations().length > 0);
        return (type == ArgosyCluster.class || type == ArgosyClient.class) && !annotated;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        ArgosyCluster cluster = cluster(context);
        if (parameter.getParameter().getType() == ArgosyCluster.class) {
            return cluster;
        }
        return parameter.getDeclaringExecutable() instanceof Constructor
                ? clientForTestConstructor(cluster, context)
                : getOrCreate(
                        context, ArgosyClient.class, () -> cluster.client().build(), ArgosyClient::close);
    }

    private static ArgosyClient clientForTestConstructor(ArgosyCluster cluster, ExtensionContext context) {
        ArgosyClient known = CONSTRUCTOR_INJECTED_CLIENT.get();
        if (known != null) {
            return known;
        }
        ArgosyClient client = cluster.client().build();
        CONSTRUCTOR_INJECTED_CLIENT.set(client);
        // Also close the client with the JUnit context, because a failed constructor leaves no test instance whose
        // cleanup would close it. Closing a client twice is harmless.
        context.getStore(NAMESPACE).put(client, new CloseableValue(client, client::close));
        return client;
    }

    @Override
    public void afterEach(ExtensionContext context) {
        cluster(context).requireNoFailure();
    }

    @Override
    public void afterAll(ExtensionContext context) {
        // Look the cluster up without creating it, because JUnit also calls this method if the cluster could not start.
        findInContextStore(clusterOwnerContext(context), ArgosyCluster.class)
                .ifPresent(ArgosyCluster::reportFailureOnce);
    }

    private static ArgosyCluster cluster(ExtensionContext context) {
        ExtensionContext owner = clusterOwnerContext(context);
        TestClusterPool clusters =
                getOrCreate(context.getRoot(), TestClusterPool.class, TestClusterPool::new, TestClusterPool::close);
        return getOrCreate(
                owner, ArgosyCluster.class, () -> clusters.acquire(needsOwnCluster(owner)), clusters::release);
    }

    /**
     * Returns the JUnit context whose lifetime the cluster shares. A nested test class uses the context of its
     * outermost annotated class, unless it requests its own cluster.
     */
    private static ExtensionContext clusterOwnerContext(ExtensionContext context) {
        ExtensionContext owner = context;
        for (Optional<ExtensionContext> next = Optional.of(context);
                next.isPresent();
                next = next.get().getParent()) {
            if (needsOwnCluster(next.get())) {
                return next.get();
            }
            if (annotation(next.get()).isPresent()) {
                owner = next.get();
            }
        }
        return owner;
    }

    @SuppressWarnings("deprecation")
    private static boolean needsOwnCluster(ExtensionContext context) {
        return annotation(context)
                .filter(test -> test.dedicated() || test.own())
                .isPresent();
    }

    private static Optional<ArgosyTest> annotation(ExtensionContext context) {
        return context.getElement().flatMap(element -> AnnotationSupport.findAnnotation(element, ArgosyTest.class));
    }

    /**
     * Returns the object of the given type that is stored in the JUnit context, creating it on first use. {@code end}
     * is called on the object when the context closes.
     */
    private static <T> T getOrCreate(ExtensionContext context, Class<T> type, Supplier<T> make, Consumer<T> end) {
        // Lock instead of using the JUnit store's compute-if-absent method, which has different names in JUnit 5 and 6.
        synchronized (context) {
            return findInContextStore(context, type).orElseGet(() -> {
                T made = make.get();
                context.getStore(NAMESPACE)
                        .put(storeKey(context, type), new CloseableValue(made, () -> end.accept(made)));
                return made;
            });
        }
    }

    private static <T> Optional<T> findInContextStore(ExtensionContext context, Class<T> type) {
        return Optional.ofNullable(context.getStore(NAMESPACE).get(storeKey(context, type), CloseableValue.class))
                .map(kept -> type.cast(kept.value));
    }

    /**
     * Returns the key for a value in JUnit's extension store. The key includes the context's ID, because a lookup would
     * otherwise also find the values of enclosing contexts.
     */
    private static Object storeKey(ExtensionContext context, Class<?> type) {
        return List.of(context.getUniqueId(), type);
    }

    /**
     * A value in JUnit's extension store, with its cleanup action. It implements two interfaces because JUnit up to
     * 5.12 closes only a {@code CloseableResource}, and later versions close an {@code AutoCloseable}.
     */
    @SuppressWarnings("deprecation")
    private record CloseableValue(Object value, Runnable cleanup)
            implements ExtensionContext.Store.CloseableResource, AutoCloseable {
        @Override
        public void close() {
            cleanup.run();
        }
    }
}
