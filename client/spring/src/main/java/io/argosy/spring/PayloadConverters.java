package io.argosy.spring;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.type.MethodMetadata;
import org.springframework.messaging.converter.MessageConverter;
import org.springframework.util.ClassUtils;

/**
 * Finds the converter between message bodies and the application's types. It is the first of these: the bean named
 * {@value #BEAN_NAME}, the application's own {@link MessageConverter} bean, and a JSON converter that uses Spring Boot's
 * mapper. The JSON converter is not registered as a bean, so that other libraries do not pick it up.
 */
record PayloadConverters(ConfigurableListableBeanFactory beans) {

    private static final Logger log = LoggerFactory.getLogger(PayloadConverters.class);

    private static final String BEAN_NAME = "argosyMessageConverter";

    /** The bean names under which Spring Integration and Spring's STOMP support look up their converters. */
    private static final Set<String> FRAMEWORK_CONVERTER_BEAN_NAMES = Set.of(
            "datatypeChannelMessageConverter", "integrationArgumentResolverMessageConverter", "brokerMessageConverter");

    /** The packages of messaging libraries whose configuration classes declare beans for their own use. */
    private static final List<String> FRAMEWORK_PACKAGES = List.of(
            "org.springframework.",
            "org.apache.rocketmq.",
            "com.alibaba.cloud.",
            "io.awspring.",
            "com.azure.spring.",
            "com.google.cloud.spring.");

    /**
     * The class names of a JSON library's mapper and Spring message converter. They are strings because the library may
     * not be on the class path.
     */
    private record JsonLibrary(String mapperClass, String converterClass) {}

    private static final List<JsonLibrary> JSON_LIBRARIES = List.of(
            new JsonLibrary(
                    "tools.jackson.databind.json.JsonMapper",
                    "org.springframework.messaging.converter.JacksonJsonMessageConverter"),
            new JsonLibrary(
                    "com.fasterxml.jackson.databind.ObjectMapper",
                    "org.springframework.messaging.converter.MappingJackson2MessageConverter"));

    /**
     * Returns the converter for the type.
     *
     * @throws IllegalArgumentException if there is no converter, or several and none is selected
     */
    MessageConverter forType(Class<?> type) {
        if (beans.containsBean(BEAN_NAME)) {
            return beans.getBean(BEAN_NAME, MessageConverter.class);
        }
        String needs = "type " + type.getSimpleName() + " needs one bean of " + MessageConverter.class.getName();
        Optional<MessageConverter> own = applicationConverter(needs);
        own.ifPresent(converter -> log.info(
                "using the application's message converter type={} converter={}",
                type.getName(),
                converter.getClass().getName()));
        return own.or(() -> JSON_LIBRARIES.stream()
                        .flatMap(library -> jsonConverterFor(library).stream())
                        .findFirst())
                .orElseThrow(() -> new IllegalArgumentException(needs + jsonSetupHint()));
    }

    private Optional<MessageConverter> applicationConverter(String needs) {
        List<String> names = beanNamesOf(MessageConverter.class);
        MessageConverter preferred =
                beans.getBeanProvider(MessageConverter.class).getIfUnique();
        if (preferred != null
                && names.stream()
                        .filter(this::isFrameworkBean)
                        .map(beans::getBean)
                        .noneMatch(preferred::equals)) {
            return Optional.of(preferred);
        }
        List<String> own = names.stream().filter(name -> !isFrameworkBean(name)).toList();
        if (own.size() > 1) {
            throw new IllegalArgumentException(needs + ", and there are " + String.join(", ", own)
                    + ": make one of them @Primary, or name it " + BEAN_NAME);
        }
        return own.stream().findFirst().map(name -> beans.getBean(name, MessageConverter.class));
    }

    private boolean isFrameworkBean(String name) {
        if (FRAMEWORK_CONVERTER_BEAN_NAMES.contains(name)) {
            return true;
        }
        if (!beans.containsBeanDefinition(name)) {
            return beans.getParentBeanFactory() instanceof ConfigurableListableBeanFactory parent
                    && new PayloadConverters(parent).isFrameworkBean(name);
        }
        BeanDefinition definition = beans.getBeanDefinition(name);
        MethodMetadata beanMethod =
                definition instanceof AnnotatedBeanDefinition annotated ? annotated.getFactoryMethodMetadata() : null;
        return beanMethod == null
                ? definition.getRole() == BeanDefinition.ROLE_INFRASTRUCTURE
                : FRAMEWORK_PACKAGES.stream().anyMatch(beanMethod.getDeclaringClassName()::startsWith);
    }

    private List<String> beanNamesOf(Class<?> type) {
        return Stream.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, type))
                .filter(name -> !ScopedProxyUtils.isScopedTarget(name))
                .toList();
    }

    private String jsonSetupHint() {
        ClassLoader loader = beans.getBeanClassLoader();
        return JSON_LIBRARIES.stream()
                .filter(library -> ClassUtils.isPresent(library.mapperClass, loader))
                .map(library -> beanNamesOf(ClassUtils.resolveClassName(library.mapperClass, loader)))
                .filter(mappers -> mappers.size() > 1)
                .findFirst()
                .map(mappers -> " or one JSON mapper, and there are the mappers " + String.join(", ", mappers)
                        + ": make one of them @Primary, or declare a converter named " + BEAN_NAME)
                .orElse(": add spring-boot-starter-json for JSON, declare such a bean, or use a String or byte[]");
    }

    private Optional<MessageConverter> jsonConverterFor(JsonLibrary library) {
        ClassLoader loader = beans.getBeanClassLoader();
        if (!ClassUtils.isPresent(library.mapperClass, loader)
                || !ClassUtils.isPresent(library.converterClass, loader)) {
            return Optional.empty();
        }
        Class<?> mapperType = ClassUtils.resolveClassName(library.mapperClass, loader);
        Class<? extends MessageConverter> converterType =
                ClassUtils.resolveClassName(library.converterClass, loader).asSubclass(MessageConverter.class);
        Object mapper = beans.getBeanProvider(mapperType).getIfUnique();
        return Optional.ofNullable(ClassUtils.getConstructorIfAvailable(converterType, mapperType))
                .filter(constructor -> mapper != null)
                .map(constructor -> BeanUtils.instantiateClass(constructor, mapper));
    }
}
