package io.argosy.chaos;

import java.util.Comparator;
import org.junit.jupiter.api.ClassDescriptor;
import org.junit.jupiter.api.ClassOrderer;
import org.junit.jupiter.api.ClassOrdererContext;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Runs the classes that use the {@link SharedCluster} first, and stops that cluster before any other class starts its
 * own. JUnit finds this class through {@code junit-platform.properties} and {@code META-INF/services}.
 */
public final class OneClusterAtATime implements ClassOrderer, BeforeAllCallback {

    @Override
    public void orderClasses(ClassOrdererContext context) {
        context.getClassDescriptors()
                .sort(Comparator.comparing(
                                (ClassDescriptor descriptor) -> !SharedCluster.isUsedBy(descriptor.getTestClass()))
                        .thenComparing(descriptor -> descriptor
                                .findAnnotation(Order.class)
                                .map(Order::value)
                                .orElse(Order.DEFAULT))
                        .thenComparing(descriptor -> descriptor.getTestClass().getName()));
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        if (!SharedCluster.isUsedBy(context.getRequiredTestClass())) {
            SharedCluster.stop(context);
        }
    }
}
