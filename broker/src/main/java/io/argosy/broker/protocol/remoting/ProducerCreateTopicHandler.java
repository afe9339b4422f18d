package io.argosy.broker.protocol.remoting;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.EmptyResult;
import io.argosy.server.remoting.RemotingRequest;
import io.argosy.server.remoting.RemotingResponseCode;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * {@code createTopic} of an application. It sends the same request as {@code mqadmin updateTopic}, but usually has no
 * operator permissions. Such a caller may create a topic if its first message would create the topic too.
 */
final class ProducerCreateTopicHandler {

    /** The timeout of the creation, which is shorter than the client's timeout of 6 s. */
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private static final int READ_WRITE = 6;

    private ProducerCreateTopicHandler() {}

    /** Returns a command that runs the operator's command, and falls back if the caller lacks the permission for it. */
    static Consumer<RemotingRequest> orAsProducer(Consumer<RemotingRequest> asOperator) {
        return request -> {
            long queues = request.numberOr("writeQueueNums", 0);
            if (queues == (int) queues
                    && queues == request.numberOr("readQueueNums", 0)
                    && request.numberOr("perm", READ_WRITE) == READ_WRITE
                    && request.textOr("attributes", "").isEmpty()) {
                request.onDenied(why -> request.next(() -> asProducer(request, (int) queues, why)));
            }
            asOperator.accept(request);
        };
    }

    private static void asProducer(RemotingRequest request, int queues, String denial) {
        request.onDenied(why -> request.respond(RemotingResponseCode.NO_PERMISSION, why));
        Consumer<BrokerError> onError = error -> request.respond(
                RemotingApiCall.responseCode(error),
                error.text() + ". An operator can use 'argosy topic create' or 'argosy topic alter'. This client is not"
                        + " an operator: " + denial);
        RemotingApiCall.Method<String, EmptyResult> ensure =
                (api, context, topic, done) -> api.ensure(context, topic, queues, done);
        new RemotingApiCall(request, "", TIMEOUT, onError)
                .invoke(ensure, request.text("topic"), done -> request.done());
    }
}
