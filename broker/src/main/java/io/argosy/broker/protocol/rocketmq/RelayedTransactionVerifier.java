package io.argosy.broker.protocol.rocketmq;

import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.broker.api.RecallHandle;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.EndTransactionRequest;
import io.argosy.server.remoting.RemotingSignature;
import io.argosy.server.rocketmq.IncomingCall;
import io.argosy.wire.protocol.ClientHeaders;
import io.argosy.wire.protocol.ClientRpcMethod;
import java.util.function.Consumer;

/**
 * Verifies transaction commits and rollbacks that a name server forwards on behalf of a remoting producer. Such a call
 * carries the producer's signature, which never expires and could be replayed. The signature is therefore accepted only
 * for the transaction and the outcome that the producer signed.
 *
 * @param nextHandler receives all calls that are not rejected
 */
record RelayedTransactionVerifier(Consumer<IncomingCall> nextHandler) implements Consumer<IncomingCall> {

    /** Returns whether the call ends a transaction with a remoting signature, which {@link #accept} must verify. */
    static boolean isRelayed(ClientRpcMethod method, ClientHeaders headers) {
        return method == ClientRpcMethod.END_TRANSACTION
                && RemotingSignature.of(headers).isPresent();
    }

    @Override
    public void accept(IncomingCall call) {
        if (isRelayed(call.method(), call.headers()) && !isSigned(call)) {
            call.reject(Code.UNAUTHORIZED, "the remoting signature does not cover this transaction and outcome");
        } else {
            nextHandler.accept(call);
        }
    }

    private static boolean isSigned(IncomingCall call) {
        EndTransactionRequest end;
        try {
            end = EndTransactionRequest.parseFrom(call.request());
        } catch (InvalidProtocolBufferException e) {
            return false;
        }
        RemotingSignature signature = RemotingSignature.of(call.headers()).orElseThrow();
        return RecallHandle.decode(end.getTransactionId())
                .filter(id ->
                        signature.signsEndTransaction(id.brokerGroup(), id.delayedMessageTicket(), end.getResolution()))
                .isPresent();
    }
}
