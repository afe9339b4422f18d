package io.argosy.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Provides a test class with an in-process cluster of three replicas. Test methods, constructors and lifecycle methods
 * such as {@code BeforeEach} can declare parameters of two types: {@link ArgosyCluster}, and
 * {@link io.argosy.client.ArgosyClient}, which is closed after the test with all its producers and consumers. The
 * system properties {@code argosy.endpoints} and {@code argosy.kafka.bootstrap-servers} hold the cluster's addresses
 * while the class runs.
 *
 * <p>Test classes share one cluster, so each test needs its own topics and consumer groups. After a class that advanced
 * the clock or left a replica down, the next class gets a new cluster. A server failure fails the test.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@ExtendWith(ArgosyExtension.class)
public @interface ArgosyTest {

    /**
     * Whether the test class gets its own cluster instead of the shared one. Set this if the class kills replicas or
     * advances the clock while other test classes run in parallel.
     */
    boolean dedicated() default false;

    /** @deprecated Use {@link #dedicated}. */
    @Deprecated
    boolean own() default false;
}
