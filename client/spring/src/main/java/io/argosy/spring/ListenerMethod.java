package io.argosy.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.client.ConsumeResult;
import io.argosy.client.MessageListener;
import io.argosy.client.ReceivedMessage;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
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

/** Invokes a listener method for each message or batch, through the bean's proxy if it has one. Thread-safe. */
final class ListenerMethod implements MessageListener {

    private static final Logger log = LoggerFactory.getLogger(ListenerMethod.class);

    private final Object bean;
    private final Method method;
    private final Function<ReceivedMessage, Object> argumentResolver;

    /**
     * Validates and wraps a listener method.
     *
     * @param declared the method as declared in the bean's own class, not in its proxy
     * @param batch whether each parameter is a list with one element per message
     * @param converter supplies the converter from message bodies to the method's parameter type; called only if that
     *     type needs conversion
     * @throws IllegalArgumentException if the method is not a valid listener
     */
    ListenerMethod(
            Object bean,
            Method declared,
            Class<?> beanClass,
            boolean batch,
            Function<Class<?>, MessageConverter> converter) {
        List<MethodParameter> parameters = IntStream.range(0, declared.getParameterCount())
                .mapToObj(index -> new MethodParameter(declared, index).withContainingClass(beanClass))
                .map(parameter -> batch ? elementOf(parameter) : parameter)
                .toList();
        validateSignature(declared, parameters, beanClass);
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
        this.argumentResolver = argumentResolverFor(parameters.get(0), batch, converter);
    }

    private static MethodParameter elementOf(MethodParameter parameter) {
        if (!(parameter.getGenericParameterType() instanceof ParameterizedType list
                && list.getRawType() == List.class)) {
            throw new IllegalArgumentException(
                    "with batchSize, each parameter must be a List with an element type, such as List<String>");
        }
        return parameter.nested();
    }

    /** Returns the type of one message's value, which in a batch listener is the element type. */
    private static Class<?> typeOf(MethodParameter parameter) {
        return ResolvableType.forMethodParameter(parameter).toClass();
    }

    private static void validateSignature(Method method, List<MethodParameter> parameters, Class<?> beanClass) {
        if (parameters.size() != 1 && !(parameters.size() == 2 && typeOf(parameters.get(1)) == ReceivedMessage.class)) {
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
            MethodParameter parameter, boolean batch, Function<Class<?>, MessageConverter> converter) {
        Class<?> type = typeOf(parameter);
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
        MessageConverter found;
        try {
            found = converter.apply(type);
        } catch (IllegalArgumentException e) {
            throw !batch && type == List.class
                    ? new IllegalArgumentException(
                            "a batch listener needs batchSize. As the payload of one message, " + e.getMessage(), e)
                    : e;
        }
        boolean mayExpectBatch = !batch && (type.isArray() || Collection.class.isAssignableFrom(type));
        return message -> {
            byte[] body = message.body();
            try {
                return convert(new GenericMessage<>(body), type, parameter, found);
            } catch (MessageConversionException e) {
                if (mayExpectBatch && new String(body, UTF_8).stripLeading().startsWith("{")) {
                    throw new MessageConversionException(
                            "the listener takes a " + type.getSimpleName() + ", but the body is one JSON object."
                                    + " A listener gets one message per call: take the element type instead, or set batchSize",
                            e);
                }
                throw e;
            }
        };
    }

    private static Object convert(
            Message<byte[]> body, Class<?> type, MethodParameter parameter, MessageConverter converter) {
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
        return toResult(call(argumentResolver.apply(message), message));
    }

    /** Converts all bodies first, so that the method never sees a part of a batch that then fails. */
    ConsumeResult consumeBatch(List<ReceivedMessage> messages) throws Exception {
        List<Object> values = messages.stream().map(argumentResolver).collect(Collectors.toCollection(ArrayList::new));
        return toResult(call(values, messages));
    }

    private ConsumeResult toResult(@Nullable Object returned) {
        boolean success = returned == ConsumeResult.SUCCESS || method.getReturnType() == void.class;
        return success ? ConsumeResult.SUCCESS : ConsumeResult.FAILURE;
    }

    private @Nullable Object call(Object first, Object second) throws Exception {
        try {
            return method.getParameterCount() == 1 ? method.invoke(bean, first) : method.invoke(bean, first, second);
        } catch (InvocationTargetException e) {
            // Unwrap the exception, so that operators see what the method threw.
            if (e.getTargetException() instanceof Error error) {
                throw error;
            }
            throw e.getTargetException() instanceof Exception exception ? exception : e;
        }
    }
}
