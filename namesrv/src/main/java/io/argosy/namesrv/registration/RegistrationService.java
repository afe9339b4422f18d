package io.argosy.namesrv.registration;

import io.argosy.namesrv.route.RegistrationResult;
import io.argosy.namesrv.route.ReplicaRegistration;
import io.argosy.namesrv.route.RouteTable;
import io.argosy.namesrv.route.RouteTable.RegistrationSession;
import io.argosy.proto.v1.EncryptionInfo;
import io.argosy.proto.v1.FullState;
import io.argosy.proto.v1.RegistrationAck;
import io.argosy.proto.v1.RegistrationGrpc;
import io.argosy.proto.v1.RegistrationUpdate;
import io.argosy.wire.auth.PeerAuthenticator;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the gRPC stream on which each broker registers its addresses and topics with this name server and sends
 * heartbeats. Every message from the broker gets exactly one response.
 */
public final class RegistrationService extends RegistrationGrpc.RegistrationImplBase {

    private static final Logger log = LoggerFactory.getLogger(RegistrationService.class);

    private final RouteTable table;
    private final LongSupplier nanoClock;
    private final Supplier<EncryptionInfo> encryption;

    /**
     * Creates the service.
     *
     * @param nanoClock the monotonic clock that also drives expiry in the route table
     * @param encryption this name server's TLS status, which brokers report to operators
     */
    public RegistrationService(RouteTable table, LongSupplier nanoClock, Supplier<EncryptionInfo> encryption) {
        this.table = table;
        this.nanoClock = nanoClock;
        this.encryption = encryption;
    }

    @Override
    public StreamObserver<RegistrationUpdate> register(StreamObserver<RegistrationAck> responses) {
        String principal =
                Optional.ofNullable(PeerAuthenticator.PRINCIPAL.get()).orElse("unknown");
        return new RegistrationStream(principal, table.openSession(), responses);
    }

    private final class RegistrationStream implements StreamObserver<RegistrationUpdate> {

        private final String principal;
        private final RegistrationSession session;
        private final StreamObserver<RegistrationAck> responses;
        private String lastRejection = "";

        RegistrationStream(String principal, RegistrationSession session, StreamObserver<RegistrationAck> responses) {
            this.principal = principal;
            this.session = session;
            this.responses = responses;
        }

        @Override
        public void onNext(RegistrationUpdate update) {
            try {
                responses.onNext(buildAck(applyUpdate(update)));
            } catch (IllegalArgumentException e) {
                log.warn("bad registration from={} reason={}", principal, e.getMessage());
                session.onStreamClosed();
                responses.onError(
                        Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asRuntimeException());
            }
        }

        @Override
        public void onError(Throwable failure) {
            log.debug("registration stream broke from={}", principal, failure);
            session.onStreamClosed();
        }

        @Override
        public void onCompleted() {
            session.onStreamClosed();
            responses.onCompleted();
        }

        private RegistrationResult applyUpdate(RegistrationUpdate update) {
            long nowNanos = nanoClock.getAsLong();
            return switch (update.getUpdateCase()) {
                case FULL -> applyFullState(update.getFull(), nowNanos);
                case DELTA ->
                    session.applyDelta(
                            RegistrationDecoder.decodeToken(update.getDelta().getFence()),
                            RegistrationDecoder.decodeTopicChanges(update.getDelta()),
                            nowNanos);
                case HEARTBEAT ->
                    session.heartbeat(
                            RegistrationDecoder.decodeToken(
                                    update.getHeartbeat().getFence()),
                            update.getHeartbeat().getTopicsVersion(),
                            nowNanos);
                case UPDATE_NOT_SET -> throw new IllegalArgumentException("empty update");
            };
        }

        private RegistrationResult applyFullState(FullState full, long nowNanos) {
            ReplicaRegistration state = RegistrationDecoder.decodeRegistration(full);
            List<UUID> forgotten = RegistrationDecoder.decodeForgottenGroups(full);
            Map<UUID, String> members = RegistrationDecoder.decodeMembers(full);
            RegistrationDecoder.decodeReplacedGroupUuid(full)
                    .ifPresent(replaced -> session.onGroupReplaced(state.token(), replaced));
            if (full.getGone()) {
                return session.onGroupRemoved(state);
            }
            RegistrationResult result = session.applyFullRegistration(state, nowNanos);
            session.onMembersListed(members);
            session.onGroupsForgotten(forgotten, nowNanos);
            return result;
        }

        private RegistrationAck buildAck(RegistrationResult verdict) {
            RegistrationAck.Builder ack = RegistrationAck.newBuilder();
            if (verdict instanceof RegistrationResult.Rejected rejected) {
                // Log each rejection reason only once, because a rejected broker is rejected again with every
                // heartbeat.
                if (!rejected.reason().equals(lastRejection)) {
                    lastRejection = rejected.reason();
                    if (rejected.temporary()) {
                        log.info("registration waits from={} reason={}", principal, rejected.reason());
                    } else {
                        log.warn("registration rejected from={} reason={}", principal, rejected.reason());
                    }
                }
                return ack.setReason(rejected.reason())
                        .setNotYet(rejected.temporary())
                        .build();
            }
            lastRejection = "";
            return ack.setOk(true)
                    .setSendFull(verdict instanceof RegistrationResult.FullStateRequired)
                    .setEncryption(encryption.get())
                    .build();
        }
    }
}
