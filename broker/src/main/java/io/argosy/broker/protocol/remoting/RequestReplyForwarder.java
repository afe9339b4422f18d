package io.argosy.broker.protocol.remoting;

import static io.argosy.server.remoting.RemotingResponseCode.ERROR;
import static io.argosy.server.remoting.ReplyTopicRouting.GROUP_PREFIX;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.log.RemotingMessageProperties;
import io.argosy.proto.v1.ClassicPart;
import io.argosy.proto.v2.Message;
import io.argosy.server.remoting.RemotingConnection;
import io.argosy.server.remoting.RemotingProperties;
import io.argosy.server.remoting.RemotingRequest;
import io.argosy.server.remoting.RemotingResponseCode;
import io.argosy.server.remoting.ReplyTopicRouting;
import io.argosy.wire.route.RouteSource;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Forwards a reply in RocketMQ's request-reply messaging to the client that sent the request. Replies are not stored.
 * {@link ReplyTopicRouting} routes a reply to a broker group that the requesting client uses. That client is connected
 * to every replica there, so any of them can reach it.
 */
final class RequestReplyForwarder {

    private static final int PUSH_REPLY_CODE = 326;

    private static final Set<String> CREDENTIAL_FIELDS = Set.of("AccessKey", "Signature", "SecurityToken");

    private final RemotingClientRegistry clients;
    private final SendAdmission admission;
    private final ReplyAddressSigner addressSigner;
    private final InstantSource clock;

    RequestReplyForwarder(RemotingClientRegistry clients, SendAdmission admission, InstantSource clock) {
        this.clients = clients;
        this.admission = admission;
        this.addressSigner = new ReplyAddressSigner(admission::replySigningKeys, admission::signsReplyAddresses);
        this.clock = clock;
    }

    void reply(RemotingRequest request) {
        Map<String, String> fields = new HashMap<>(request.fields);
        String properties = fields.getOrDefault("properties", "");
        RemotingClientIdentity to = addressSigner.verify(RemotingProperties.parse(properties));
        RemotingConnection asker = Optional.ofNullable(clients.sessionsByClient.get(to))
                .map(client -> client.connection)
                .orElseThrow(() -> new RemotingResponseCode.RejectedException(
                        ERROR, "the requesting client " + to.name() + " is not connected to this replica"));
        if (!asker.isWritable()) {
            throw new RemotingResponseCode.RejectedException(
                    RemotingResponseCode.BUSY,
                    "the client " + to.name() + " has not read earlier responses, send again");
        }
        Optional<BrokerError> rejection =
                admission.chargeReplyToQuota(request.user, request.frame.body().size() + properties.length());
        if (rejection.isPresent()) {
            RemotingApiCall.rejectLocally(request, rejection.get());
            return;
        }
        // Remove the replying client's credentials. Otherwise the requesting client could replay this frame as the
        // replying user.
        fields.keySet().removeAll(CREDENTIAL_FIELDS);
        fields.put("bornHost", request.clientAddress());
        fields.put("storeHost", "0.0.0.0:0");
        fields.put("storeTimestamp", Long.toString(clock.millis()));
        asker.sendRequest(PUSH_REPLY_CODE, fields, request.frame.body(), response -> {
            if (response.code() == RemotingResponseCode.SUCCESS) {
                request.respondOk(
                        Map.of("msgId", "0", "queueId", fields.getOrDefault("queueId", "0"), "queueOffset", "0"));
            } else {
                request.respond(ERROR, "the requesting client did not accept the reply: " + response.remark());
            }
        });
    }

    /**
     * Records this broker group's name in a message that expects a reply, so that the reply can be routed back here. A
     * message that already names a broker group, because an application has republished it, keeps that name.
     *
     * @param properties the properties that the producer sent
     */
    static Message withBrokerGroup(Message message, Map<String, String> properties, RouteSource routes) {
        if (!properties.containsKey(RemotingProperties.REPLY_TO)
                || routes.remoteBrokerGroups().isEmpty()) {
            return message;
        }
        String sent = properties.getOrDefault(RemotingProperties.CLUSTER, "");
        String cluster = sent.startsWith(GROUP_PREFIX)
                ? sent
                : GROUP_PREFIX + routes.localBrokerGroups().get(0).name();
        ClassicPart.Builder part = RemotingMessageProperties.of(message).toBuilder();
        part.addPropertiesBuilder().setName(RemotingProperties.CLUSTER).setValue(cluster);
        return RemotingMessageProperties.set(message.toBuilder(), part.build()).build();
    }
}
