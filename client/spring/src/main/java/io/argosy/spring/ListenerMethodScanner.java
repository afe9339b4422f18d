package io.argosy.spring;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.Filter;
import io.argosy.client.PushConsumer;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.BeanExpressionException;
import org.springframework.beans.factory.BeanInitializationException;
import org.springframework.beans.factory.config.BeanExpressionContext;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.context.expression.StandardBeanExpressionResolver;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotationPredicates;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.env.Environment;
import org.springframework.core.type.classreading.SimpleMetadataReaderFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils.MethodFilter;

/**
 * Finds the {@link ArgosyListener} methods of all beans, including lazy beans, and validates all of them before any
 * listener starts.
 */
record ListenerMethodScanner(
        ConfigurableListableBeanFactory beans,
        Environment environment,
        ArgosyClient client,
        ArgosyProperties.Listener defaults) {

    private static final Logger log = LoggerFactory.getLogger(ListenerMethodScanner.class);

    private static final Duration BATCH_WAIT_DEFAULT = Duration.ofMillis(100);

    /**
     * Returns one consumer builder per listener annotation.
     *
     * @throws BeanInitializationException if a method is not a valid listener
     */
    List<PushConsumer.Builder> consumerBuilders() {
        List<PushConsumer.Builder> consumers = new ArrayList<>();
        for (String name : beans.getBeanNamesForType(Object.class)) {
            // Skip the target bean of a scoped proxy, because its listener methods are called through the proxy bean.
            Class<?> target = ScopedProxyUtils.isScopedTarget(name) ? null : targetClass(name);
            if (target != null) {
                Class<?> type = ClassUtils.getUserClass(target);
                for (Method method : listenerMethods(type)) {
                    annotations(method)
                            .forEach(listener -> consumers.add(validatedConsumerBuilder(name, type, method, listener)));
                }
            }
        }
        return consumers;
    }

    /** Returns the class behind the bean's proxies. The class of an interface-based proxy has no annotations. */
    private @Nullable Class<?> targetClass(String name) {
        String scoped = ScopedProxyUtils.getTargetBeanName(name);
        Class<?> type = AutoProxyUtils.determineTargetClass(beans, beans.containsLocalBean(scoped) ? scoped : name);
        return type != null && Proxy.isProxyClass(type) && beans.containsSingleton(name)
                ? AopProxyUtils.ultimateTargetClass(beans.getBean(name))
                : type;
    }

    /** Returns the method's direct and composed annotations, or else those of the nearest method that it overrides. */
    private static List<ArgosyListener> annotations(Method method) {
        return MergedAnnotations.from(method, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY).stream(
                        ArgosyListener.class)
                .filter(MergedAnnotationPredicates.firstRunOf(MergedAnnotation::getAggregateIndex))
                .map(MergedAnnotation::synthesize)
                .distinct()
                .toList();
    }

    private static Set<Method> listenerMethods(Class<?> type) {
        if (!AnnotationUtils.isCandidateClass(type, ArgosyListener.class)) {
            return Set.of();
        }
        try {
            return MethodIntrospector.selectMethods(
                    type, (MethodFilter) method -> !annotations(method).isEmpty());
        } catch (IllegalStateException | LinkageError e) {
            if (declaresOrInheritsListener(type)) {
                throw new BeanInitializationException(
                        "@ArgosyListener in " + type.getName() + " cannot be used: a method of that class names a class"
                                + " that is missing ("
                                + NestedExceptionUtils.getMostSpecificCause(e).getMessage()
                                + "); add its library, or move the listeners to another bean",
                        e);
            }
            // Skip this bean, which has no listeners. Beans of libraries may have methods that refer to optional
            // classes that are not on the class path.
            log.debug("not searched for listeners class={}", type.getName(), e);
            return Set.of();
        }
    }

    /**
     * Returns whether the type or a supertype declares a listener method. It reads the class files, because reflection
     * fails on a class that refers to missing classes.
     */
    private static boolean declaresOrInheritsListener(Class<?> type) {
        return Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
                        .anyMatch(ListenerMethodScanner::declaresOrInheritsListener)
                || (AnnotationUtils.isCandidateClass(type, ArgosyListener.class) && declaresListener(type));
    }

    private static boolean declaresListener(Class<?> type) {
        try {
            return new SimpleMetadataReaderFactory(type.getClassLoader())
                    .getMetadataReader(type.getName())
                    .getAnnotationMetadata()
                    .hasAnnotatedMethods(ArgosyListener.class.getName());
        } catch (IOException e) {
            log.debug("no class file, as of a class that was made at run time class={}", type.getName(), e);
            return false;
        }
    }

    private PushConsumer.Builder validatedConsumerBuilder(
            String beanName, Class<?> type, Method method, ArgosyListener listener) {
        Object bean = beans.getBean(beanName);
        try {
            String concurrency = resolveExpression(listener.concurrency());
            PushConsumer.Builder consumer = client.pushConsumer(resolveExpression(listener.group()))
                    .subscribe(resolveExpression(listener.topic()), subscriptionFilterOf(listener))
                    .concurrency(
                            concurrency.isEmpty()
                                    ? defaults.concurrency()
                                    : parseCount(concurrency, "concurrency is a number of threads"))
                    .cache(defaults.cacheMessages(), defaults.cacheSize().toBytes())
                    .reportFailures(defaults.reportFailures());
            String batchSize = resolveExpression(listener.batchSize());
            String batchWait = resolveExpression(listener.batchWait());
            boolean batch = !batchSize.isEmpty();
            ListenerMethod target =
                    new ListenerMethod(bean, method, type, batch, new PayloadConverters(beans)::forType);
            if (batch) {
                int size = parseCount(batchSize, "batchSize is a number of messages");
                try {
                    consumer.batchListener(
                            size,
                            batchWait.isEmpty() ? BATCH_WAIT_DEFAULT : DurationStyle.detectAndParse(batchWait),
                            target::consumeBatch);
                } catch (IllegalArgumentException e) {
                    throw new IllegalArgumentException("invalid batchSize or batchWait: " + e.getMessage(), e);
                }
            } else if (batchWait.isEmpty()) {
                consumer.listener(target);
            } else {
                throw new IllegalArgumentException("batchWait requires batchSize");
            }
            Binder.get(environment)
                    .bind("spring.lifecycle.timeout-per-shutdown-phase", Duration.class)
                    .ifBound(consumer::closeTimeout);
            return consumer;
        } catch (IllegalArgumentException | IllegalStateException | BeanExpressionException | ArgosyException e) {
            throw new BeanInitializationException(
                    "@ArgosyListener on " + ClassUtils.getQualifiedMethodName(method, type) + " cannot be used: "
                            + Objects.toString(e.getMessage(), e.toString()),
                    e);
        }
    }

    private String resolveExpression(String value) {
        String text = environment.resolveRequiredPlaceholders(value);
        Object evaluated = Objects.requireNonNullElseGet(
                        beans.getBeanExpressionResolver(), StandardBeanExpressionResolver::new)
                .evaluate(text, new BeanExpressionContext(beans, null));
        if (!(evaluated instanceof CharSequence || evaluated instanceof Number)) {
            throw new IllegalArgumentException("the expression " + text + " must evaluate to a string or a number");
        }
        return evaluated.toString().strip();
    }

    private static int parseCount(String text, String rule) {
        if (!text.matches("\\d{1,9}")) {
            throw new IllegalArgumentException(rule + ", not '" + text + "'");
        }
        return Integer.parseInt(text);
    }

    private Filter subscriptionFilterOf(ArgosyListener listener) {
        String tags = resolveExpression(listener.tags());
        String sql = resolveExpression(listener.sql());
        if (!tags.isEmpty() && !sql.isEmpty()) {
            throw new IllegalArgumentException("it has both tags and sql: keep one; in sql the tag is called TAGS");
        }
        if (!sql.isEmpty()) {
            return Filter.sql(sql);
        }
        return tags.isEmpty() ? Filter.ALL : Filter.tags(tags);
    }
}
