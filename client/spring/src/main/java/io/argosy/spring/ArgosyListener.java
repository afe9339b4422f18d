package io.argosy.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a bean method that consumes the messages of a topic. The method is called concurrently on several threads. All
 * attributes may contain {@code ${placeholders}}.
 *
 * <p>The first parameter is a {@code String} (UTF-8), a {@code byte[]}, a {@link io.argosy.client.ReceivedMessage}, or
 * any type to which the application's {@link org.springframework.messaging.converter.MessageConverter} bean converts
 * the body. An optional second parameter is a {@code ReceivedMessage}. The method returns {@code void} or a
 * {@link io.argosy.client.ConsumeResult}. Other message types, such as Spring's {@code Message}, and header parameters
 * are rejected at startup.
 *
 * <p>The message is acknowledged when the method returns normally, unless it returns {@code FAILURE}. After a failure
 * or an exception, the message is redelivered according to the consumer group's retry settings, and finally moves to
 * the dead-letter queue.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.ANNOTATION_TYPE})
public @interface ArgosyListener {

    /** The topic to consume. */
    String topic();

    /** The consumer group. Listeners with the same group share the messages, across all processes. */
    String group();

    /**
     * A tag filter, such as {@code "created || paid"}. Cannot be combined with {@link #sql}. Tags have no wildcards; for a
     * pattern, use {@code sql = "TAGS MATCHES 'orders.*'"}.
     */
    String tags() default "";

    /** An SQL92 filter on the message properties. Cannot be combined with {@link #tags}. */
    String sql() default "";

    /** The number of threads that call the method. The default is {@code argosy.listener.concurrency}. */
    String concurrency() default "";

    /**
     * The maximum number of messages per call, which makes the method a batch listener. Each parameter is then a
     * {@code List} with one element per message, and the result applies to all of them. If a call fails or a body cannot
     * be converted, the messages are retried singly, so that only the faulty message moves to the dead-letter queue.
     * Without this attribute, a {@code List} parameter is the payload of one message.
     */
    String batchSize() default "";

    /** How long a message waits for its batch to fill, such as {@code 1s}. Requires {@link #batchSize}; the default is 100 ms. */
    String batchWait() default "";
}
