package io.argosy.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.PushConsumer;
import io.argosy.client.ReceivedMessage;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.BeanInitializationException;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.core.OverridingClassLoader;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.messaging.MessageHeaders;
import org.springframework.messaging.converter.SimpleMessageConverter;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.support.GenericMessage;
import org.springframework.scheduling.annotation.Async;

/** A method that cannot be a listener stops the start, and the text names it and says what to change. */
final class InvalidListenersTest {

    private final DefaultListableBeanFactory beans = new DefaultListableBeanFactory();

    static final class NoParameter {
        @ArgosyListener(topic = "t", group = "g")
        void on() {}
    }

    static final class TwoBodies {
        @ArgosyListener(topic = "t", group = "g")
        void on(String one, String other) {}
    }

    static final class Later {
        @ArgosyListener(topic = "t", group = "g")
        CompletableFuture<String> on(String body) {
            return CompletableFuture.completedFuture(body);
        }
    }

    static final class Asynchronous {
        @Async
        @ArgosyListener(topic = "t", group = "g")
        void on(String body) {}
    }

    static final class OwnType {
        @ArgosyListener(topic = "t", group = "g")
        void on(Shop.Item item) {}
    }

    static final class IllegalTopic {
        @ArgosyListener(topic = "a:b", group = "g")
        void on(String body) {}
    }

    static final class UnknownPlaceholder {
        @ArgosyListener(topic = "t", group = "${no.such.key}")
        void on(String body) {}
    }

    static final class UnknownBean {
        @ArgosyListener(topic = "t", group = "g", tags = "#{noSuchBean.tags}")
        void on(String body) {}
    }

    static final class TwoFilters {
        @ArgosyListener(topic = "t", group = "g", tags = "a", sql = "b = 1")
        void on(String body) {}
    }

    static final class Threads {
        @ArgosyListener(topic = "t", group = "g", concurrency = "3-5")
        void on(String body) {}
    }

    static final class BatchWithoutList {
        @ArgosyListener(topic = "t", group = "g", batchSize = "5")
        void on(List<String> bodies, ReceivedMessage message) {}
    }

    static final class WaitWithoutBatch {
        @ArgosyListener(topic = "t", group = "g", batchWait = "1s")
        void on(String body) {}
    }

    static final class EmptyBatch {
        @ArgosyListener(topic = "t", group = "g", batchSize = "0")
        void on(List<String> bodies) {}
    }

    static final class InvalidWait {
        @ArgosyListener(topic = "t", group = "g", batchSize = "5", batchWait = "soon")
        void on(List<String> bodies) {}
    }

    static final class HeaderOnly {
        @ArgosyListener(topic = "t", group = "g")
        void on(@Header("country") String country) {}
    }

    static class Taking<T> {
        @ArgosyListener(topic = "t", group = "g")
        final void on(T value) {}
    }

    static class TakingText extends Taking<String> {}

    static List<Arguments> invalidListeners() {
        return List.of(
                arguments(new NoParameter(), "must take the message as its parameter"),
                arguments(new TwoBodies(), "Only a ReceivedMessage may follow"),
                arguments(new BatchWithoutList(), "each parameter must be a List"),
                arguments(new WaitWithoutBatch(), "batchWait requires batchSize"),
                arguments(new EmptyBatch(), "invalid batchSize or batchWait: maxMessages"),
                arguments(new InvalidWait(), "invalid batchSize or batchWait: 'soon'"),
                arguments(new Taking<List<String>>() {}, "a batch listener needs batchSize"),
                arguments(new HeaderOnly(), "would receive the body"),
                arguments(new Taking<MessageHeaders>() {}, "would receive the body"),
                arguments(new Taking<Message>() {}, "is a message type"),
                arguments(new Taking<Message.Builder>() {}, "is a message type"),
                arguments(new Taking<GenericMessage<Shop.Item>>() {}, "is a message type"),
                arguments(new Taking<List<? extends ReceivedMessage>>() {}, "is a message type"),
                arguments(new Taking<ReceivedMessage[]>() {}, "is a message type"),
                arguments(new Later(), "it returns CompletableFuture"),
                arguments(new Asynchronous(), "acknowledged before the work is done"),
                arguments(new OwnType(), "type Item needs one bean of org.springframework.messaging.converter"),
                arguments(new IllegalTopic(), "'a:b' is not a valid name"),
                arguments(new UnknownPlaceholder(), "no.such.key"),
                arguments(new UnknownBean(), "Expression parsing failed"),
                arguments(new TwoFilters(), "both tags and sql"),
                arguments(new Threads(), "a number of threads, not '3-5'"));
    }

    @ParameterizedTest
    @MethodSource("invalidListeners")
    void invalidListenerIsRejected(Object bean, String reason) {
        beans.registerSingleton("bean", bean);

        assertThatThrownBy(this::scan)
                .isInstanceOf(BeanInitializationException.class)
                .hasMessageContaining(bean.getClass().getName() + ".on cannot be used")
                .hasMessageContaining(reason);
    }

    private List<PushConsumer.Builder> scan() throws IOException {
        try (UnresponsiveServer server = new UnresponsiveServer();
                ArgosyClient client = server.client()) {
            return new ListenerMethodScanner(
                            beans, new StandardEnvironment(), client, new ArgosyProperties.Listener(true, 1, true))
                    .consumerBuilders();
        }
    }

    public static final class Missing {}

    public static class OfALibrary {
        public void use(Missing optional) {}
    }

    public static class Listening extends OfALibrary {
        @ArgosyListener(topic = "t", group = "g")
        void on(String body) {}
    }

    public static final class Inheriting extends Listening {}

    @Test
    void missingClassFailsStartupOnlyForBeansWithListeners() throws Exception {
        ClassLoader without = new OverridingClassLoader(getClass().getClassLoader()) {
            @Override
            protected boolean isEligibleForOverriding(String name) {
                return name.startsWith(InvalidListenersTest.class.getName());
            }

            @Override
            protected @Nullable Class<?> loadClassForOverriding(String name) throws ClassNotFoundException {
                if (name.equals(Missing.class.getName())) {
                    throw new ClassNotFoundException(name);
                }
                return super.loadClassForOverriding(name);
            }
        };

        beans.registerSingleton(
                "library",
                without.loadClass(OfALibrary.class.getName()).getConstructor().newInstance());
        assertThat(scan()).isEmpty();

        beans.registerSingleton(
                "own",
                without.loadClass(Inheriting.class.getName()).getConstructor().newInstance());
        assertThatThrownBy(this::scan)
                .isInstanceOf(BeanInitializationException.class)
                .hasMessageContainingAll("$Inheriting cannot be used", "$Missing");
    }

    @Test
    void twoConvertersAreRejectedAsAmbiguous() {
        beans.registerSingleton("json", new SimpleMessageConverter());
        beans.registerSingleton("xml", new SimpleMessageConverter());

        invalidListenerIsRejected(new OwnType(), "there are json, xml: make one of them @Primary");
    }

    @Test
    void finalListenerMethodOfAProxiedBeanIsAccepted() throws IOException {
        beans.registerSingleton("bean", new ProxyFactory(new TakingText()).getProxy());

        assertThat(scan()).hasSize(1);
    }
}
