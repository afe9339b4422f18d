package io.argosy.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.client.ConsumeResult;
import io.argosy.client.MessageListener;
import io.argosy.client.ReceivedMessage;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.MethodParameter;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;
import org.springframework.messaging.converter.MessageConversionException;
import org.springframework.messaging.converter.MessageConverter;
import org.springframework.messaging.converter.SmartMessageConverter;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.handler.annotation.Headers;
import org.springframework.messaging.support.GenericMessage;
import org.springframework.scheduling.annotation.Async;
import org.springframework.util.ReflectionUtils;

/** Invokes a listener method for each message, through the bean's proxy if it has one. Thread-safe. */
final class ListenerMethod implements MessageListener {

    private static final Logger log = LoggerFactory.getLogger(ListenerMethod.class);

    private final Object bean;
    private final Method method;
    private final Function<ReceivedMessage, Object> argumentResolver;

    /**
     * Validates and wraps a listener method.
     *
     * @param declared the method as declared in the bean's own class, not in its proxy
     * @param converter supplies the converter from message bodies to the method's parameter type; called only if that
     *     type needs conversion
     * @throws IllegalArgumentException if the method is not a valid listener
     */
    ListenerMethod(Object bean, Method declared, Class<?> beanClass, Supplier<MessageConverter> converter) {
        validateSignature(declared, beanClass);
        this.bean = bean;
        this.method = AopUtils.selectInvocableMethod(declared, bean.getClass());
        if (AopUtils.isCglibProxy(bean)
                && Modifier.isFinal(declared.getModifiers())
                && !Modifier.isStatic(declared.getModifiers())) {
            log.warn(
                    "a final listener method runs on the bean's proxy, whose fields are null; remove 'final' method={}",
                    declared);
        }
        ReflectionUtils.makeAccessible(method);
        this.argumentResolver =
                argumentResolverFor(new MethodParameter(declared, 0).withContainingClass(beanClass), converter);
    }

    private static void validateSignature(Method method, Class<?> beanClass) {
        Class<?>[] parameters = method.getParameterTypes();
        if (parameters.length != 1 && !(parameters.length == 2 && parameters[1] == ReceivedMessage.class)) {
            throw new IllegalArgumentException("it must take the message as its parameter: a String, a byte[], a"
                    + " ReceivedMessage, or a type of your own. Only a ReceivedMessage may follow");
        }
        if (method.getReturnType() != void.class && method.getReturnType() != ConsumeResult.class) {
            throw new IllegalArgumentException(
                    "it returns " + method.getReturnType().getSimpleName()
                            + ", which would be ignored: return void or ConsumeResult, once the work is done");
        }
        if (AnnotatedElementUtils.hasAnnotation(method, Async.class)
                || AnnotatedElementUtils.hasAnnotation(beanClass, Async.class)) {
            throw new IllegalArgumentException("with @Async a message would be acknowledged before the work is done:"
                    + " remove it; 'concurrency' sets the number of threads");
        }
    }

    private static Function<ReceivedMessage, Object> argumentResolverFor(
            MethodParameter parameter, Supplier<MessageConverter> converter) {
        Class<?> type = parameter.getParameterType();
        if (type == MessageHeaders.class
                || parameter.hasParameterAnnotation(Header.class)
                || parameter.hasParameterAnnotation(Headers.class)) {
            throw new IllegalArgumentException("its header parameter would receive the body:"
                    + " take a ReceivedMessage, and read its properties");
        }
        if (type == ReceivedMessage.class) {
            return message -> message;
        }
        if (type == byte[].class) {
            return ReceivedMessage::body;
        }
        if (type == String.class) {
            return message -> UTF_8.decode(message.decompressedBody()).toString();
        }
        MessageTypes.rejectMessageTypeAsPayloadParameter(ResolvableType.forMethodParameter(parameter));
        MessageConverter found = converter.get();
        boolean takesList = type.isArray() || Collection.class.isAssignableFrom(type);
        return message -> {
            byte[] body = message.body();
            try {
                return convert(new GenericMessage<>(body), parameter, found);
            } catch (MessageConversionException e) {
                if (takesList && new String(body, UTF_8).stripLeading().startsWith("{")) {
                    throw new MessageConversionException(
                            "the listener takes a " + type.getSimpleName() + ", but the body is one JSON object."
                                    + " A listener gets one message per call: take the element type instead",
                            e);
                }
                throw e;
            }
        };
    }

    private static Object convert(Message<byte[]> body, MethodParameter parameter, MessageConverter converter) {
        Class<?> type = parameter.getParameterType();
        // Pass the method parameter as a hint, so that the converter knows the element type of a generic collection.
        Object value = converter instanceof SmartMessageConverter smart
                ? smart.fromMessage(body, type, parameter)
                : converter.fromMessage(body, type);
        if (value == null) {
            throw new MessageConversionException(
                    converter.getClass().getSimpleName() + " cannot convert the body to " + type.getSimpleName());
        }
        return value;
    }

    @Override
    public ConsumeResult consume(ReceivedMessage message) throws Exception {
        boolean success = call(message) == ConsumeResult.SUCCESS || method.getReturnType() == void.class;
        return success ? ConsumeResult.SUCCESS : ConsumeResult.FAILURE;
    }

    private @Nullable Object call(ReceivedMessage message) throws Exception {
        Object first = argumentResolver.apply(message);
        try {
            return method.getParameterCount() == 1 ? method.invoke(bean, first) : method.invoke(bean, first, message);
        } catch (InvocationTargetException e) {
            // Unwrap the exception, so that operators see what the method threw.
            if (e.getTargetException() instanceof Error error) {
                throw error;
            }
            throw e.getTargetException() instanceof Exception exception ? exception : e;
        }
    }
}
