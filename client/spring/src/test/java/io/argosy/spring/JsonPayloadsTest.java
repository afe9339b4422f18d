package io.argosy.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.AnnotatedGenericBeanDefinition;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ConfigurationClassPostProcessor;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.messaging.converter.JacksonJsonMessageConverter;
import org.springframework.messaging.converter.StringMessageConverter;
import org.springframework.messaging.simp.config.AbstractMessageBrokerConfiguration;
import org.springframework.messaging.support.GenericMessage;
import org.springframework.messaging.support.MessageBuilder;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;

/** Objects are sent and received as JSON when the application has a mapper and declares no converter. */
final class JsonPayloadsTest {

    /** Public for Jackson. */
    public record Order(String itemName) {}

    private final DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
    private final PayloadConverters converters = new PayloadConverters(beans);

    private void addMapper() {
        beans.registerSingleton(
                "mapper",
                JsonMapper.builder()
                        .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
                        .build());
    }

    private String bodyOf(Object payload) throws IOException {
        try (UnresponsiveServer server = new UnresponsiveServer();
                ArgosyClient client = server.client();
                Producer producer = client.producer().build()) {
            return UTF_8.decode(new ArgosyTemplate(producer, converters)
                            .message("orders", payload)
                            .build()
                            .body())
                    .toString();
        }
    }

    @Test
    void serializationAndDeserializationUseTheApplicationsMapper() throws IOException {
        addMapper();

        String body = bodyOf(new Order("台灯"));

        assertThat(body).isEqualTo("{\"item_name\":\"台灯\"}");
        assertThat(converters.forType(Order.class).fromMessage(new GenericMessage<>(body.getBytes(UTF_8)), Order.class))
                .isEqualTo(new Order("台灯"));
    }

    @Test
    void textAndBytesNeedNoConverter() throws IOException {
        assertThat(bodyOf("订单")).isEqualTo("订单");
        assertThat(bodyOf("bytes".getBytes(UTF_8))).isEqualTo("bytes");
    }

    @Test
    void objectWithoutAMapperIsRejectedWithAdvice() {
        assertThatThrownBy(() -> bodyOf(new Order("lamp"))).hasMessageContaining("add spring-boot-starter-json");
    }

    @Test
    void converterBeanTakesPrecedenceOverTheMapper() {
        addMapper();
        beans.registerSingleton("converter", new StringMessageConverter());

        assertThatThrownBy(() -> bodyOf(new Order("lamp"))).hasMessageContaining("does not convert");
    }

    @Test
    void messageObjectIsRejectedAsAPayloadEvenInsideACollection() {
        addMapper();
        Message.Builder builder = Message.builder("orders", new byte[1]);
        Message message = builder.build();

        assertThat(List.of(
                        message,
                        builder,
                        new GenericMessage<>("lamp"),
                        MessageBuilder.withPayload("lamp"),
                        List.of(message),
                        new Message[] {message},
                        Map.of("key", Optional.of(message))))
                .allSatisfy(payload -> assertThatThrownBy(() -> bodyOf(payload))
                        .isInstanceOf(IllegalArgumentException.class)
                        .hasMessageContainingAll("is a message type", "Producer.send"));
    }

    /** Registers converters as Spring's STOMP support, Spring Integration and other libraries do. */
    private void addLibraryConverters() {
        AnnotationMetadata stomp = AnnotationMetadata.introspect(AbstractMessageBrokerConfiguration.class);
        var declared = new AnnotatedGenericBeanDefinition(
                stomp,
                stomp.getAnnotatedMethods(Bean.class.getName()).iterator().next());
        declared.setFactoryMethodName(null);
        declared.setBeanClass(StringMessageConverter.class);
        declared.setPrimary(true);
        beans.registerBeanDefinition("declared", declared);
        var internal = new RootBeanDefinition(StringMessageConverter.class);
        internal.setRole(BeanDefinition.ROLE_INFRASTRUCTURE);
        beans.registerBeanDefinition("internal", internal);
        beans.registerSingleton("datatypeChannelMessageConverter", new StringMessageConverter());
    }

    @Test
    void convertersOfOtherLibrariesAreIgnoredAlsoInAParentContext() throws IOException {
        addMapper();
        addLibraryConverters();

        assertThat(bodyOf(new Order("lamp"))).isEqualTo("{\"item_name\":\"lamp\"}");
        assertThat(new PayloadConverters(new DefaultListableBeanFactory(beans)).forType(Order.class))
                .isInstanceOf(JacksonJsonMessageConverter.class);
    }

    static final class OwnConverter {
        @Bean
        StringMessageConverter own() {
            return new StringMessageConverter();
        }
    }

    @Test
    void applicationConverterIsPreferredOverLibraryConverters() {
        addMapper();
        beans.registerBeanDefinition("configuration", new RootBeanDefinition(OwnConverter.class));
        new ConfigurationClassPostProcessor().processConfigBeanDefinitions(beans);
        addLibraryConverters();

        assertThat(converters.forType(Order.class)).isSameAs(beans.getBean("own"));
    }

    @Test
    void beanNamedArgosyMessageConverterOverridesThePrimaryConverter() {
        var primary = new RootBeanDefinition(StringMessageConverter.class);
        primary.setPrimary(true);
        beans.registerBeanDefinition("primary", primary);
        beans.registerSingleton("other", new StringMessageConverter());
        assertThat(converters.forType(Order.class)).isSameAs(beans.getBean("primary"));

        beans.registerAlias("other", "argosyMessageConverter");

        assertThat(converters.forType(Order.class)).isSameAs(beans.getBean("other"));
    }

    @Test
    void severalMappersAreReported() {
        addMapper();
        beans.registerSingleton("second", JsonMapper.shared());

        assertThatThrownBy(() -> converters.forType(Order.class))
                .hasMessageContaining("mappers mapper, second: make one of them @Primary");
    }
}
