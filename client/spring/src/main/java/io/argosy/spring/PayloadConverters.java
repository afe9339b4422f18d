package io.argosy.spring;

import java.util.List;
import java.util.Optional;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.messaging.converter.MessageConverter;
import org.springframework.util.ClassUtils;

/**
 * Finds the converter between message bodies and the application's types. It is the application's
 * {@link MessageConverter} bean if there is one, and otherwise a JSON converter that uses Spring Boot's mapper. The
 * JSON converter is not registered as a bean, so that other libraries do not pick it up.
 */
record PayloadConverters(ConfigurableListableBeanFactory beans) {

    /**
     * The class names of a JSON library's mapper and Spring message converter. They are strings because the library may
     * not be on the class path.
     */
    private record JsonLibrary(String mapper, String converter) {}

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
     * @throws IllegalArgumentException if there is no converter, or several and none is primary
     */
    MessageConverter forType(Class<?> type) {
        MessageConverter only = beans.getBeanProvider(MessageConverter.class).getIfUnique();
        if (only != null) {
            return only;
        }
        String needs = "type " + type.getSimpleName() + " needs one bean of " + MessageConverter.class.getName();
        String[] names = beans.getBeanNamesForType(MessageConverter.class);
        if (names.length > 0) {
            throw new IllegalArgumentException(
                    needs + ", and there are " + String.join(", ", names) + ": make one of them @Primary");
        }
        return JSON_LIBRARIES.stream()
                .flatMap(library -> json(library).stream())
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(needs
                        + ": add spring-boot-starter-json for JSON, declare such a bean, or use a String or byte[]"));
    }

    private Optional<MessageConverter> json(JsonLibrary library) {
        ClassLoader loader = beans.getBeanClassLoader();
        if (!ClassUtils.isPresent(library.mapper, loader) || !ClassUtils.isPresent(library.converter, loader)) {
            return Optional.empty();
        }
        Class<?> mapperType = ClassUtils.resolveClassName(library.mapper, loader);
        Class<? extends MessageConverter> converterType =
                ClassUtils.resolveClassName(library.converter, loader).asSubclass(MessageConverter.class);
        Object mapper = beans.getBeanProvider(mapperType).getIfUnique();
        return Optional.ofNullable(ClassUtils.getConstructorIfAvailable(converterType, mapperType))
                .filter(constructor -> mapper != null)
                .map(constructor -> BeanUtils.instantiateClass(constructor, mapper));
    }
}
