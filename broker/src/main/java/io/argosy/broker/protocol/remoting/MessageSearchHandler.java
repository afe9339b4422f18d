package io.argosy.broker.protocol.remoting;

import com.google.protobuf.ByteString;
import io.argosy.broker.log.RemotingMessageProperties;
import io.argosy.proto.v1.ClassicPart;
import io.argosy.proto.v2.Message;
import io.argosy.server.remoting.RemotingAccessControl;
import io.argosy.server.remoting.RemotingProperties;
import io.argosy.server.remoting.RemotingRequest;
import io.argosy.server.remoting.RemotingRequestAuditor;
import io.argosy.server.remoting.RemotingResponseCode;
import io.argosy.server.remoting.RemotingRouteHandler;
import io.argosy.wire.access.AccessPermission;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Handles remoting clients' message lookups: by key, by producer-generated message ID, and by offset ID (a
 * broker-generated ID that encodes where the message is stored).
 *
 * @param isLeader whether this replica is the leader; only the leader searches, because clients query all replicas and
 *     merge the responses
 */
record MessageSearchHandler(
        MessageLookupSource lookupSource,
        OffsetMessageIds offsetMessageIds,
        BooleanSupplier isLeader,
        RemotingAccessControl accessControl,
        RemotingRequestAuditor audit,
        MessageTraces traces,
        InstantSource clock) {

    private static final int MESSAGES_MAX = 64;

    void search(RemotingRequest request) {
        String topic = request.stringField("topic");
        String key = request.stringField("key");
        if (!isLeader.getAsBoolean()) {
            request.respond(RemotingResponseCode.NOT_FOUND, "only the leader serves this request");
            return;
        }
        if (!request.booleanField("_UNIQUE_KEY_QUERY")) {
            findMessages(request, topic, "", key);
            return;
        }
        // The search key may be a broker-generated message ID, which encodes a storage location. Clients send the same
        // request to every broker group of the topic. So use the location only if it is in this broker group and in the
        // requested topic.
        Optional<OffsetMessageIds.Location> location = decodeOffsetId(request, key)
                .filter(at -> request.namespacedName(at.topic()).equals(request.namespacedName(topic)));
        if (location.isEmpty()) {
            findMessages(request, topic, key, "");
            return;
        }
        findAtQueueOffset(request, topic, location.get().position(), found -> {
            if (found.isEmpty()) {
                // Nothing is stored at that offset. The text may be a producer-generated message ID that only looks
                // like a broker-generated one, so search for it as such.
                request.runLater(() -> findMessages(request, topic, key, ""));
            } else {
                respond(request, topic, found, OffsetMessageIds.Id.parse(key));
            }
        });
    }

    /** Empty if the text is not an offset ID that this broker group generated. */
    Optional<OffsetMessageIds.Location> decodeOffsetId(RemotingRequest request, String offsetId) {
        return OffsetMessageIds.Id.parse(offsetId)
                .flatMap(id -> offsetMessageIds.locate(request, id, request.stringFieldOr("topic", "")));
    }

    /** Encodes a message that a lookup has found in the format that remoting consumers read. */
    ByteString encode(RemotingRequest request, String topic, Message message) {
        return RemotingMessageCodec.encode(
                ResponseDecompressor.decompressIgnoringMemoryBudget(message),
                topic,
                offsetMessageIds.of(request, topic, message));
    }

    /** Responds with the message at an offset ID's position. Clients before 5.x do not name the topic. */
    void findByOffsetId(RemotingRequest request) {
        String named = request.stringFieldOr("topic", "");
        offsetMessageIds
                .locate(request, request.longField("offset"), named)
                .ifPresentOrElse(
                        at -> findAtQueueOffset(
                                request, at.topic(), at.position(), found -> respond(request, at.topic(), found)),
                        () -> respond(request, named, List.of()));
    }

    private String requireReadable(RemotingRequest request, String topic) {
        String full = request.namespacedName(traces.resolve(request, topic));
        if (!accessControl.authorizeRead(request, full)) {
            String reason = "user '" + request.user + "' lacks the permission to "
                    + AccessPermission.forAction(
                            AccessPermission.Action.SUBSCRIBE, AccessPermission.Resource.TOPIC, full);
            throw audit.recordDenial(request, "find messages", "topic:" + full, reason);
        }
        return full;
    }

    private MessageLookupSource lookupSourceOf(RemotingRequest request) {
        return lookupSource.forCaller(request.user, request.clientAddress());
    }

    private Consumer<List<Message>> auditingCallback(
            RemotingRequest request, String topic, Consumer<List<Message>> callback) {
        return found -> {
            if (!found.isEmpty()) {
                audit.recordRead(request, request.namespacedName(traces.resolve(request, topic)));
            }
            callback.accept(found);
        };
    }

    private void findMessages(RemotingRequest request, String topic, String id, String key) {
        String full = requireReadable(request, topic);
        int max = (int) Math.max(1, Math.min(MESSAGES_MAX, request.longFieldOr("maxNum", MESSAGES_MAX)));
        long end = request.longFieldOr("endTimestamp", Long.MAX_VALUE);
        // An open end must stay open, because only a range with both ends covers offloaded messages.
        long to = end == Long.MAX_VALUE ? end : Math.min(end, clock.millis() + 1000);
        long from = Math.max(0, request.longFieldOr("beginTimestamp", 0));
        var query = new MessageLookupSource.Query(full, id, key, from, to, max);
        lookupSourceOf(request)
                .find(query, auditingCallback(request, topic, found -> respond(request, topic, found)), request::fail);
    }

    /**
     * Looks up the message at a queue offset, after checking that the user may read the topic.
     *
     * @param callback receives one message or none, on any thread
     */
    void findAtQueueOffset(
            RemotingRequest request, String topic, MessageQueuePosition position, Consumer<List<Message>> callback) {
        String full = requireReadable(request, topic);
        lookupSourceOf(request)
                .findAt(
                        full,
                        position.queueId(),
                        position.offset(),
                        auditingCallback(request, topic, callback),
                        request::fail);
    }

    private void respond(RemotingRequest request, String topic, List<Message> messages) {
        respond(request, topic, messages, Optional.empty());
    }

    /**
     * Responds with the messages that a lookup has found.
     *
     * @param asked the broker-generated message ID that the client searched for, if any. The results then omit the
     *     producer-generated ID. Otherwise the client would compare that ID with its query, see a mismatch and discard
     *     them.
     */
    private void respond(
            RemotingRequest request, String topic, List<Message> messages, Optional<OffsetMessageIds.Id> asked) {
        if (messages.isEmpty()) {
            request.respond(RemotingResponseCode.NOT_FOUND, "no such message is stored");
            return;
        }
        List<ByteString> read = new ArrayList<>();
        ResponseDecompressor bodies = new ResponseDecompressor(request);
        long bytes = 0;
        for (Message found : messages) {
            Message message =
                    bodies.decompress(found).orElse(found); // A body too large for the response stays compressed.
            ClassicPart own = RemotingMessageProperties.of(message);
            Map<String, String> properties =
                    RemotingMessageCodec.properties(message, own, RemotingRouteHandler.CLUSTER_NAME);
            if (asked.isPresent()) {
                properties.remove(RemotingProperties.UNIQUE_MESSAGE_ID);
            }
            OffsetMessageIds.Id id = asked.orElseGet(() -> offsetMessageIds.of(request, topic, message));
            read.add(RemotingMessageCodec.encode(message, topic, properties, 0, own, id));
            bytes += found.getSerializedSize();
        }
        request.chargeMemory(bytes);
        var fields = Map.of("indexLastUpdateTimestamp", "0", "indexLastUpdatePhyoffset", "0");
        request.respond(RemotingResponseCode.SUCCESS, "", fields, ByteString.copyFrom(read));
    }
}
