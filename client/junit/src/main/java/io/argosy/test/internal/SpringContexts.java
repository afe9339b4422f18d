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
 * Prevents Spring from reusing, for an {@link ArgosyTest} class, a context cached for a class without that annotation,
 * which has the application's own endpoints. Only Spring loads this class.
 */
public final class SpringContexts implements ContextCustomizerFactory {

    @Override
    public @Nullable ContextCustomizer createContextCustomizer(
            Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
        return TestContextAnnotationUtils.hasAnnotation(testClass, ArgosyTest.class) ? new ClusterCacheKey() : null;
    }

    /** A marker that changes the context's cache key, which includes customizers but not system properties. */
    private record ClusterCacheKey() implements ContextCustomizer {
        @Override
        public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration merged) {}
    }
}
