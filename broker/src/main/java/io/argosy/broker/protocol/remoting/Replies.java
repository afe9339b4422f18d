package io.argosy.broker.protocol.remoting;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.log.RemotingParts;
import io.argosy.proto.v1.ClassicPart;
import io.argosy.proto.v2.Message;
import io.argosy.server.remoting.ClassicConnection;
import io.argosy.server.remoting.Properties;
import io.argosy.server.remoting.ReplyTopics;
import io.argosy.server.remoting.Request;
import io.argosy.server.remoting.Result;
import io.argosy.wire.route.RouteSource;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Forwards the reply of one application to the client that sent the request. Replies are not stored. The requesting
 * client has a connection to each replica of the broker group to which {@link ReplyTopics} routes the reply.
 */
final class Replies {

    private static final int PUSH = 326;

    /** The fields with which a client authenticates. */
    private static final Set<String> CREDENTIALS = Set.of("AccessKey", "Signature", "SecurityToken");

    private final ConnectedClients clients;
    private final ProducerGate gate;
    private final ReplyAddresses addresses;
    private final InstantSource clock;

    Replies(ConnectedClients clients, ProducerGate gate, InstantSource clock) {
        this.clients = clients;
        this.gate = gate;
        this.addresses = new ReplyAddresses(gate::replyKeys, gate::signsReplyAddresses);
        this.clock = clock;
    }

    void reply(Request request) {
        Map<String, String> fields = new HashMap<>(request.fields);
        String properties = fields.getOrDefault("properties", "");
        ClientName to = addresses.verify(Properties.parse(properties));
        ClassicConnection asker = Optional.ofNullable(clients.byName.get(to))
                .map(client -> client.connection)
                .orElseThrow(() -> new Result.Refused(
                        Result.ERROR, "the requesting client " + to.name() + " is not connected to this replica"));
        if (!asker.takesMore()) {
            throw new Result.Refused(
                    Result.BUSY, "the client " + to.name() + " has not read earlier responses, send again");
        }
        Optional<BrokerError> rejection =
                gate.chargeReply(request.user, request.frame.body().size() + properties.length());
        if (rejection.isPresent()) {
            ApiCall.rejectLocally(request, rejection.get());
            return;
        }
        // With these fields, the requesting client could replay this frame as the replying user.
        fields.keySet().removeAll(CREDENTIALS);
        fields.put("bornHost", request.address());
        fields.put("storeHost", "0.0.0.0:0");
        fields.put("storeTimestamp", Long.toString(clock.millis()));
        asker.ask(PUSH, fields, request.frame.body(), answer -> {
            if (answer.code() == Result.DONE) {
                request.done(Map.of("msgId", "0", "queueId", fields.getOrDefault("queueId", "0"), "queueOffset", "0"));
            } else {
                request.answer(Result.ERROR, "the requesting client did not accept the reply: " + answer.remark());
            }
        });
    }

    /**
     * Adds the broker group to a message that expects a reply. A forwarded request keeps its broker group.
     *
     * @param properties the properties that the producer sent
     */
    static Message withBrokerGroup(Message message, Map<String, String> properties, RouteSource routes) {
        if (!properties.containsKey(Properties.REPLY_TO) || routes.otherGroups().isEmpty()) {
            return message;
        }
        String sent = properties.getOrDefault(Properties.CLUSTER, "");
        String cluster = sent.startsWith(ReplyTopics.GROUP_PREFIX)
                ? sent
                : ReplyTopics.GROUP_PREFIX + routes.ownGroups().get(0).name();
        ClassicPart.Builder part = RemotingParts.of(message).toBuilder();
        part.addPropertiesBuilder().setName(Properties.CLUSTER).setValue(cluster);
        return RemotingParts.set(message.toBuilder(), part.build()).build();
    }
}
