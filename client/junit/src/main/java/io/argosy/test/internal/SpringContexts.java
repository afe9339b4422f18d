package io.argosy.test.internal;

import io.argosy.test.ArgosyTest;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;

/**
 * Stops Spring from reusing, for an {@link ArgosyTest} class, an application context that was cached for a test class
 * without that annotation. Such a context would connect to the application's own endpoints instead of the test cluster.
 * Only Spring loads this class.
 */
public final class SpringContexts implements ContextCustomizerFactory {

    @Override
    public @Nullable ContextCustomizer createContextCustomizer(
            Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
        return TestContextAnnotationUtils.hasAnnotation(testClass, ArgosyTest.class) ? new ClusterCacheKey() : null;
    }

    /**
     * A customizer that does nothing but change the key under which Spring caches the application context. That key
     * includes customizers, but not system properties such as the test cluster's address.
     */
    private record ClusterCacheKey() implements ContextCustomizer {
        @Override
        public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration merged) {}
    }
}
