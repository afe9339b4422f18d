/**
 * The Argosy Java client. Start with {@link io.argosy.client.ArgosyClient}:
 *
 * <pre>{@code
 * try (ArgosyClient client = ArgosyClient.builder().endpoints("127.0.0.1:8081").build();
 *         Producer producer = client.producer().build()) {
 *     SendReceipt receipt = producer.send(Message.builder("orders", "hello".getBytes(UTF_8)).tag("new").build());
 *     System.out.println(receipt);
 * }
 *
 * try (ArgosyClient client = ArgosyClient.builder().endpoints("127.0.0.1:8081").build();
 *         PushConsumer consumer = client.pushConsumer("billing")
 *                 .subscribe("orders")
 *                 .listener(message -> ConsumeResult.SUCCESS)
 *                 .build()) {
 *     Thread.currentThread().join();
 * }
 * }</pre>
 *
 * <p>A client keeps one connection to each server, which all its producers and consumers share. Endpoints may be name
 * servers or brokers. One reachable endpoint is enough, because the client discovers the other servers.
 *
 * <p>Consumers: a {@link io.argosy.client.PushConsumer} calls a listener and acknowledges for you. With a
 * {@link io.argosy.client.SimpleConsumer}, you receive and acknowledge each message. A
 * {@link io.argosy.client.PullConsumer} reads queues by offset, like a Kafka consumer.
 *
 * <p>Guarantees: when a send succeeds, a majority of replicas has stored the message, on disk unless the broker group
 * flushes asynchronously. The client's retries keep the message ID, and a broker group deduplicates them. Successful
 * sends to one queue are stored in the order in which the producer accepted them. Delivery is at least once. The
 * options of each producer and consumer bound its memory.
 *
 * <p>Threads: messages are encoded on the calling thread. Send callbacks run and futures complete on gRPC's shared
 * network threads or on the client's timer thread, so they must not block; a blocking client method that is called from
 * a send callback throws {@link java.lang.IllegalStateException}. Each push consumer has its own listener threads.
 *
 * <p>Failures are reported as {@link io.argosy.client.ArgosyException}, whose subclass tells whether a retry is safe.
 * A builder option that is out of range throws {@link java.lang.IllegalArgumentException}.
 */
@NullMarked
package io.argosy.client;

import org.jspecify.annotations.NullMarked;
