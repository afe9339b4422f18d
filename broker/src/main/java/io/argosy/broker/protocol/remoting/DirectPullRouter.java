package io.argosy.broker.protocol.remoting;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.PullByOffsetApi;
import io.argosy.broker.api.PullByOffsetApi.PullRequest;
import io.argosy.broker.api.PullByOffsetApi.PullResult;
import io.argosy.broker.protocol.common.BrokerServices;
import io.argosy.broker.protocol.common.ErrorStatusMapper;
import io.argosy.broker.protocol.common.ProtocolMetrics.RequestMeter;
import io.argosy.proto.v2.Code;
import io.argosy.server.listener.ClientConnection;
import io.argosy.server.remoting.RemotingRequest;
import io.argosy.wire.access.AuthenticationResult;
import io.argosy.wire.protocol.ClientHeaders;
import io.argosy.wire.protocol.ClientRpcMethod;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Passes the pulls of remoting consumers directly to this replica's API, so that their messages are encoded only once
 * (ADR 119). A pull is forwarded instead if it needs what only forwarding provides: the admission of a new client, a
 * quota, or a decision of the leader. Thread-safe.
 */
final class DirectPullRouter implements PullRouter {

    private final BrokerServices services;
    private final RequestMeter meter;

    /** The pulls in flight, which are cancelled when their connection closes. */
    private final Map<ClientConnection, Set<DirectPull>> pullsByConnection = new ConcurrentHashMap<>();

    DirectPullRouter(BrokerServices services) {
        this.services = services;
        this.meter = services.metrics().requestMeter(ClientRpcMethod.PULL_MESSAGE.bareName());
    }

    @Override
    public void pull(
            RemotingRequest request,
            PullByOffsetApi forwarding,
            CallContext context,
            PullRequest pull,
            Completion<PullResult> completion) {
        AuthenticationResult identity =
                services.authorizer().identify(ClientHeaders.of(request.grpcHeaders(context.clientId())));
        CallContext caller = context.withIdentity(identity);
        if (!isAdmittedWithoutQuota(caller, request.connection.client())) {
            forwarding.pull(context, pull, completion);
            return;
        }
        PullRequest qualified = pull.withNames(
                request.namespacedName(pull.group()),
                request.namespacedName(pull.queue().topic()));
        new DirectPull(request, forwarding, caller, qualified, completion).start();
    }

    /** Also records the client's activity. A forwarded call has admitted the client on this connection. */
    private boolean isAdmittedWithoutQuota(CallContext caller, ClientConnection connection) {
        return !caller.identity().isBlocked()
                && services.quotas().quotaOf(caller).isEmpty()
                && services.clients().touchIfConnected(caller.uniqueClientKey(), connection);
    }

    private void cancelPulls(ClientConnection closed) {
        Set<DirectPull> pulls = pullsByConnection.remove(closed);
        if (pulls != null) {
            pulls.forEach(DirectPull::cancel);
        }
    }

    /** One pull that this replica tries to serve. It is measured and charged like a forwarded one. */
    private final class DirectPull implements Completion<PullResult> {

        private final RemotingRequest request;
        private final PullByOffsetApi forwarding;
        private final CallContext caller;
        private final PullRequest pull;
        private final Completion<PullResult> completion;
        private final long startNanos = services.timers().nanoTime();

        // Guarded by this.
        private final List<Runnable> cancelActions = new ArrayList<>(1);
        private boolean cancelled;

        DirectPull(
                RemotingRequest request,
                PullByOffsetApi forwarding,
                CallContext caller,
                PullRequest pull,
                Completion<PullResult> completion) {
            this.request = request;
            this.forwarding = forwarding;
            this.caller = caller;
            this.pull = pull;
            this.completion = completion;
        }

        /** Runs on the connection's thread. */
        void start() {
            register();
            try {
                if (services.leadership().view().isLeader()) {
                    services.api().pulls().pull(caller, pull, this);
                } else {
                    services.followerPulls().pullLocally(caller, pull, this);
                }
            } catch (BrokerError rejection) {
                reject(rejection);
            }
        }

        private void register() {
            ClientConnection connection = request.connection.client();
            boolean isFirst = !pullsByConnection.containsKey(connection);
            Set<DirectPull> pulls = pullsByConnection.computeIfAbsent(connection, any -> ConcurrentHashMap.newKeySet());
            pulls.add(this);
            request.whenResponseWritten(() -> pulls.remove(this));
            if (isFirst) {
                connection.onClosed(() -> cancelPulls(connection));
            }
        }

        @Override
        public void complete(PullResult result) {
            measure(result.error());
            if (!result.messages().isEmpty()) {
                services.metrics().countDelivered(result.messages().size());
                request.chargeMemory(result.messages().stream()
                        .mapToLong(message -> message.bytes().remaining())
                        .sum());
            }
            request.runOrFail(() -> completion.complete(result));
        }

        @Override
        public void reject(BrokerError error) {
            measure(Optional.of(error));
            BrokerError asForwarded =
                    ErrorStatusMapper.toBrokerError(ErrorStatusMapper.of(error)).orElseThrow();
            request.runOrFail(() -> completion.reject(asForwarded));
        }

        private void measure(Optional<BrokerError> error) {
            boolean failed = error.isPresent() && error.get().code() != ErrorCode.MESSAGE_NOT_FOUND;
            Code code = failed ? ErrorStatusMapper.toRocketMqCode(error.get().code()) : Code.OK;
            meter.recordResponse(code.getNumber(), elapsedNanos());
        }

        private long elapsedNanos() {
            return services.timers().nanoTime() - startNanos;
        }

        @Override
        public void notLeader() {
            request.runLater(() -> {
                if (!isCancelled()) {
                    services.followerPulls()
                            .pullFromLeader(forwarding, caller, pull.afterWaiting(elapsedNanos()), completion);
                }
            });
        }

        @Override
        public synchronized boolean isCancelled() {
            return cancelled;
        }

        @Override
        public void onCancel(Runnable action) {
            synchronized (this) {
                if (!cancelled) {
                    cancelActions.add(action);
                    return;
                }
            }
            action.run();
        }

        void cancel() {
            List<Runnable> actions;
            synchronized (this) {
                cancelled = true;
                actions = List.copyOf(cancelActions);
                cancelActions.clear();
            }
            actions.forEach(Runnable::run);
        }
    }
}
