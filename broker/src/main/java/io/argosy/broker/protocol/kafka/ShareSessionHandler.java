package io.argosy.broker.protocol.kafka;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ClusterMetadataApi;
import io.argosy.broker.api.ShareSessionApi;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Handles ShareFetch and ShareAcknowledge: it advances the connection's session, and starts a {@link ShareExchange}. */
record ShareSessionHandler(ShareSessionApi api, ClusterMetadataApi metadata) {

    private static final byte RECORD_LIMIT_MODE = 1;

    void fetch(ShareFetch.Request request, KafkaCall<ShareFetch.Response> call) {
        ShareSession session = ShareSession.of(call);
        int epoch = request.shareSessionEpoch();
        ShareSessionApi.Session leases;
        try {
            String group = requireGroup(request.groupId());
            String memberId = requireMember(request.memberId());
            if (epoch == ShareSession.OPEN_EPOCH) {
                requireNoAcknowledgements(request);
                leases = session.open(api, group, memberId, call);
            } else {
                leases = session.resume(group, memberId, epoch);
            }
            session.update(request.topics(), request.forgottenTopicsData());
        } catch (ShareRejection | BrokerError e) {
            ShareRejection rejection = report(e, call);
            call.respond(new ShareFetch.Response(0, rejection.error, rejection.reason, 0, List.of(), List.of()));
            return;
        }
        boolean acquires = epoch != ShareSession.CLOSE_EPOCH && !request.isRenewAck() && request.maxRecords() > 0;
        var limits = acquires
                ? new ShareExchange.Limits(
                        request.maxRecords(),
                        request.maxBytes(),
                        Duration.ofMillis(request.maxWaitMs()),
                        request.shareAcquireMode() == RECORD_LIMIT_MODE)
                : ShareExchange.Limits.NO_RECORDS;
        new ShareExchange(metadata, call, session.partitions(), limits, exchange -> {
                    closeIfLast(session, epoch);
                    call.respond(exchange.toFetchResponse());
                })
                .start(leases, request.topics(), request.isRenewAck());
    }

    void acknowledge(ShareAcknowledge.Request request, KafkaCall<ShareAcknowledge.Response> call) {
        ShareSession session = ShareSession.of(call);
        int epoch = request.shareSessionEpoch();
        ShareSessionApi.Session leases;
        try {
            String group = requireGroup(request.groupId());
            String memberId = requireMember(request.memberId());
            if (epoch == ShareSession.OPEN_EPOCH) {
                throw new ShareRejection(
                        KafkaError.INVALID_SHARE_SESSION_EPOCH, "only ShareFetch opens a share session");
            }
            leases = session.resume(group, memberId, epoch);
        } catch (ShareRejection e) {
            ShareRejection rejection = report(e, call);
            call.respond(new ShareAcknowledge.Response(0, rejection.error, rejection.reason, 0, List.of(), List.of()));
            return;
        }
        new ShareExchange(metadata, call, session.partitions(), ShareExchange.Limits.NO_RECORDS, exchange -> {
                    closeIfLast(session, epoch);
                    call.respond(exchange.toAcknowledgeResponse());
                })
                .start(leases, request.topics(), request.isRenewAck());
    }

    /** The acknowledgements of the last request are applied first, because closing releases the other records. */
    private static void closeIfLast(ShareSession session, int epoch) {
        if (epoch == ShareSession.CLOSE_EPOCH) {
            session.close();
        }
    }

    private static String requireGroup(@Nullable String group) {
        if (group == null) {
            throw new ShareRejection(KafkaError.INVALID_REQUEST, "the request must name its share group");
        }
        return group;
    }

    private static String requireMember(@Nullable String memberId) {
        if (memberId == null
                || !ConsumerGroupHeartbeatHandler.MEMBER_ID.matcher(memberId).matches()) {
            throw new ShareRejection(
                    KafkaError.INVALID_REQUEST, "the request must have a member ID of printable ASCII characters");
        }
        return memberId;
    }

    private static void requireNoAcknowledgements(ShareFetch.Request request) {
        if (request.topics().stream()
                .flatMap(topic -> topic.partitions().stream())
                .anyMatch(partition -> !partition.acknowledgementBatches().isEmpty())) {
            throw new ShareRejection(
                    KafkaError.INVALID_REQUEST, "the request that opens a share session cannot acknowledge records");
        }
    }

    /** A lost session is not logged, because every reconnect causes one. */
    private static ShareRejection report(RuntimeException failure, KafkaCall<?> call) {
        ShareRejection rejection = failure instanceof BrokerError error ? toRejection(error) : (ShareRejection) failure;
        if (rejection.error != KafkaError.SHARE_SESSION_NOT_FOUND) {
            call.rejected(rejection.error, rejection.reason);
        }
        return rejection;
    }

    private static ShareRejection toRejection(BrokerError error) {
        KafkaError code = switch (error.retriableIfTemporary().code()) {
            case UNAUTHORIZED, FORBIDDEN -> KafkaError.GROUP_AUTHORIZATION_FAILED;
            case ILLEGAL_CONSUMER_GROUP -> KafkaError.INVALID_GROUP_ID;
            case UNSUPPORTED -> KafkaError.UNSUPPORTED_VERSION;
            default -> KafkaError.SHARE_SESSION_LIMIT_REACHED;
        };
        return new ShareRejection(code, error.text());
    }
}
