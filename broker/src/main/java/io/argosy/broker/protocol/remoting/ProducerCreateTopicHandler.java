package io.argosy.broker.protocol.remoting;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.EmptyResult;
import io.argosy.server.remoting.RemotingRequest;
import io.argosy.server.remoting.RemotingResponseCode;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Handles an application's {@code createTopic} call. The client sends the same request as {@code mqadmin updateTopic},
 * but usually lacks admin permissions. Such a caller may still create the topic if sending a message would auto-create
 * it anyway.
 */
final class ProducerCreateTopicHandler {

    /** The timeout for creating the topic, which is shorter than the client's request timeout of 6 s. */
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private static final int READ_WRITE_PERMISSION = 6;

    private ProducerCreateTopicHandler() {}

    /** Runs the request as an admin request or, without that permission, under the rules for producers. */
    static Consumer<RemotingRequest> adminHandlerWithProducerFallback(
            Consumer<RemotingRequest> asOperator, TopicRegistrationWaiter nameServers) {
        return request -> {
            long queues = request.longFieldOr("writeQueueNums", 0);
            if (queues == (int) queues
                    && queues == request.longFieldOr("readQueueNums", 0)
                    && request.longFieldOr("perm", READ_WRITE_PERMISSION) == READ_WRITE_PERMISSION
                    && request.stringFieldOr("attributes", "").isEmpty()) {
                request.onDenied(
                        reason -> request.runLater(() -> createAsProducer(request, (int) queues, reason, nameServers)));
            }
            asOperator.accept(request);
        };
    }

    private static void createAsProducer(
            RemotingRequest request, int queues, String denial, TopicRegistrationWaiter nameServers) {
        request.onDenied(reason -> request.respond(RemotingResponseCode.NO_PERMISSION, reason));
        Consumer<BrokerError> onError = error -> request.respond(
                RemotingApiCall.responseCode(error),
                error.text() + ". An operator can use 'argosy topic create' or 'argosy topic alter'. This client is not"
                        + " an operator: " + denial);
        RemotingApiCall.Method<String, EmptyResult> ensure =
                (api, context, topic, done) -> api.createIfAbsent(context, topic, queues, done);
        String name = request.stringField("topic");
        new RemotingApiCall(request, "", TIMEOUT, onError)
                .invoke(
                        ensure,
                        name,
                        done -> nameServers.whenRegistered(request.namespacedName(name), queues, request::respondOk));
    }
}
