/**
 * Scenarios that send single Kafka requests and write down the responses. They contain no expectations: those are the
 * record of Apache Kafka and the listed differences, in {@code side-by-side/kafka/frames}. Kafka's own classes encode
 * the requests and decode the responses.
 */
@NullMarked
package io.argosy.chaos.frames;

import org.jspecify.annotations.NullMarked;
