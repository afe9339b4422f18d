package io.argosy.broker.protocol.remoting;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Done;
import io.argosy.server.remoting.Request;
import io.argosy.server.remoting.Result;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * {@code createTopic} of an application. It sends the same request as {@code mqadmin updateTopic}, but usually has no
 * operator permissions. Such a caller may create a topic if its first message would create the topic too.
 */
final class TopicCreation {

    /** The timeout of the creation, which is shorter than the client's timeout of 6 s. */
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private static final int READ_WRITE = 6;

    private TopicCreation() {}

    /** Returns a command that runs the operator's command, and falls back if the caller lacks the permission for it. */
    static Consumer<Request> orAsProducer(Consumer<Request> asOperator) {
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

    private static void asProducer(Request request, int queues, String denial) {
        request.onDenied(why -> request.answer(Result.NO_RIGHT, why));
        Consumer<BrokerError> onError = error -> request.answer(
                ApiCall.responseCode(error),
                error.text() + ". An operator can use 'argosy topic create' or 'argosy topic alter'. This client is not"
                        + " an operator: " + denial);
        ApiCall.Method<String, Done> ensure = (api, context, topic, done) -> api.ensure(context, topic, queues, done);
        new ApiCall(request, "", TIMEOUT, onError).invoke(ensure, request.text("topic"), done -> request.done());
    }
}
