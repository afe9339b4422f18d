package io.argosy.server.remoting;

import com.google.protobuf.ByteString;
import io.argosy.proto.v2.Status;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Passes the reply of one application on to the client that sent the request. Replies are not stored. The requesting
 * client has a connection to each replica of the broker group to which {@link ReplyTopics} routes the reply.
 */
final class Replies {

    private static final int PUSH = 326;

    private final ClassicClients clients;
    private final ProducerGate gate;
    private final ReplyAddresses addresses;
    private final InstantSource clock;

    Replies(ClassicClients clients, ProducerGate gate, InstantSource clock) {
        this.clients = clients;
        this.gate = gate;
        this.addresses = new ReplyAddresses(gate::replyKeys, gate::signsReplyAddresses);
        this.clock = clock;
    }

    void reply(Request request) {
        Map<String, String> fields = new HashMap<>(Sending.fields(request.frame));
        String properties = fields.getOrDefault("properties", "");
        ClientName to = addresses.verify(Properties.parse(properties));
        ClassicConnection asker = clients.connected(to)
                .orElseThrow(() -> new Result.Refused(
                        Result.ERROR, "the requesting client " + to.name() + " is not connected to this replica"));
        if (!asker.takesMore()) {
            throw new Result.Refused(
                    Result.BUSY, "the client " + to.name() + " has not read earlier responses, send again");
        }
        Optional<Status> rejection =
                gate.chargeReply(request.user, request.frame.body().size() + properties.length());
        if (rejection.isPresent()) {
            request.refuse(rejection.get());
            return;
        }
        // With them the client that asked could send this frame again, in the name of the other one.
        fields.keySet().removeAll(ClassicClients.OF_KEYS);
        fields.put("bornHost", request.connection.client().address());
        fields.put("storeHost", "0.0.0.0:0");
        fields.put("storeTimestamp", Long.toString(clock.millis()));
        asker.ask(PUSH, fields, request.frame.body(), answer -> {
            if (answer.code() == Result.DONE) {
                request.answer(
                        Result.DONE,
                        "",
                        Map.of("msgId", "0", "queueId", fields.getOrDefault("queueId", "0"), "queueOffset", "0"),
                        ByteString.EMPTY);
            } else {
                request.answer(Result.ERROR, "the requesting client did not accept the reply: " + answer.remark());
            }
        });
    }
}
