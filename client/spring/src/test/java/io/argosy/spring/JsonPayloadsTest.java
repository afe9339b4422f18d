package io.argosy.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.client.ArgosyClient;
import io.argosy.client.Producer;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.messaging.converter.StringMessageConverter;
import org.springframework.messaging.support.GenericMessage;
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
    void bothDirectionsUseTheApplicationsMapper() throws IOException {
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
    void anObjectWithoutAMapperIsRejectedWithAdvice() {
        assertThatThrownBy(() -> bodyOf(new Order("lamp"))).hasMessageContaining("add spring-boot-starter-json");
    }

    @Test
    void aConverterBeanTakesPrecedenceOverTheMapper() {
        addMapper();
        beans.registerSingleton("converter", new StringMessageConverter());

        assertThatThrownBy(() -> bodyOf(new Order("lamp"))).hasMessageContaining("does not convert");
    }
}
