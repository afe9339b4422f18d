package io.argosy.broker.protocol.remoting;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Completion;
import io.argosy.server.remoting.Language;
import io.argosy.server.remoting.Request;
import io.argosy.server.remoting.Result;
import io.argosy.wire.access.Identity;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * One call of the broker API on behalf of a remoting request.
 *
 * @param group the producer or consumer group for which the client makes the request; see {@link Sessions}
 * @param onError handles an error of the API
 */
record ApiCall(Request request, String group, Duration timeout, Consumer<BrokerError> onError) {

    /** A method of the API, such as {@code BrokerApi::send}. */
    interface Method<Q, R> {
        void invoke(BrokerApi api, CallContext context, Q argument, Completion<R> completion);
    }

    /** Creates a call whose error becomes the response to the request. */
    ApiCall(Request request, String group, Duration timeout) {
        this(request, group, timeout, error -> reject(request, error));
    }

    /** Invokes the method. The result or the error arrives on any thread. */
    <Q, R> void invoke(Method<Q, R> method, Q argument, Consumer<R> onResult) {
        CallContext context = new CallContext(
                request.clientId(group),
                request.user.isEmpty() ? Identity.NONE : new Identity(request.user, ""),
                request.address(),
                Language.name(request.frame.language()),
                Language.version(request.frame.version()),
                request.isolatedNamespace(),
                "",
                System.nanoTime() + timeout.toNanos(),
                0);
        method.invoke(
                Sessions.of(request).api.apply(request), context, argument, new Callback<>(request, onResult, onError));
    }

    static void reject(Request request, BrokerError error) {
        request.answer(responseCode(error), error.text());
    }

    /** Responds with an error of this replica, in the format of a forwarded error: its text begins with its code. */
    static void rejectLocally(Request request, BrokerError error) {
        request.answer(responseCode(error), error.code() + ": " + error.text());
    }

    /** Maps an error of the API to a remoting response code. */
    static int responseCode(BrokerError error) {
        return switch (error.code()) {
            case TOO_MANY_REQUESTS, HA_NOT_AVAILABLE -> Result.BUSY;
            case FORBIDDEN, UNAUTHORIZED -> Result.NO_RIGHT;
            case TOPIC_NOT_FOUND -> Result.NO_TOPIC;
            case INTERNAL_ERROR -> Result.ERROR;
            default -> Result.ILLEGAL;
        };
    }

    /** Takes only the callbacks, so that a pending call does not keep its argument in memory. */
    private record Callback<R>(Request request, Consumer<R> onResult, Consumer<BrokerError> onError)
            implements Completion<R> {

        @Override
        public void complete(R result) {
            onResult.accept(result);
        }

        @Override
        public void reject(BrokerError error) {
            onError.accept(error);
        }

        @Override
        public void notLeader() {
            request.fail("no leader responded in time");
        }

        @Override
        public boolean cancelled() {
            return request.isCancelled();
        }

        @Override
        public void onCancel(Runnable action) {
            request.onCancel(action);
        }
    }
}
