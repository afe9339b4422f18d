package io.argosy.chaos.frames;

import static io.argosy.chaos.frames.FrameConnection.CLOSED;
import static io.argosy.chaos.frames.Requests.apiVersions;
import static io.argosy.chaos.frames.Requests.metadata;
import static io.argosy.chaos.frames.Requests.plainLogin;
import static io.argosy.chaos.frames.Requests.saslHandshake;
import static io.argosy.chaos.frames.Requests.saslToken;
import static io.argosy.chaos.frames.Users.GUEST;
import static io.argosy.chaos.frames.Users.PASSWORD;
import static io.argosy.chaos.frames.Users.SUPERUSER;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.Base64;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import javax.security.sasl.SaslException;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFirstMessage;
import org.apache.kafka.common.utils.Utils;

/** SaslHandshake and SaslAuthenticate, where a login is required. */
final class SaslScenarios {

    private static final String PLAIN = "PLAIN";
    private static final String SCRAM = "SCRAM-SHA-256";
    private static final String NONCE = "a+b/c=";
    private static final String FIRST_MESSAGE = "n,,n=" + GUEST + ",r=" + NONCE;

    private SaslScenarios() {}

    static void versions(Scenario s) {
        s.observeEachVersion(
                ApiKeys.SASL_HANDSHAKE,
                version -> s.connectAnonymously()
                        .send(saslHandshake(PLAIN), version)
                        .receive());
        s.observeEachVersion(
                ApiKeys.SASL_AUTHENTICATE,
                version -> begin(s, PLAIN).send(plainLogin(GUEST), version).receive());
        for (String mechanism : List.of("GSSAPI", "OAUTHBEARER", "plain", "")) {
            attempt(s, "mechanism '" + mechanism + "'", s.connectAnonymously(), saslHandshake(mechanism));
        }
    }

    static void requestOrder(Scenario s) {
        attempt(s, "Metadata first", s.connectAnonymously(), metadata());
        attempt(s, "token first", s.connectAnonymously(), plainLogin(GUEST));
        attempt(s, "second handshake", begin(s, PLAIN), saslHandshake(PLAIN));
        attempt(s, "Heartbeat after the handshake", begin(s, PLAIN), new HeartbeatRequestData());
        attempt(s, "handshake after the login", s.connectAs(GUEST), saslHandshake(PLAIN));
        attempt(s, "token after the login", s.connectAs(GUEST), plainLogin(SUPERUSER));
        FrameConnection negotiating = s.connectAnonymously();
        s.observe(
                "newer ApiVersions first",
                s.errors(negotiating.send(apiVersions(), 99).receive()));
        s.observe("then a known one", s.errors(negotiating.send(apiVersions()).receive()));
        s.observe(
                "then the handshake",
                s.errors(negotiating.send(saslHandshake(PLAIN)).receive()));
        s.observe("ApiVersions after the login", s.errors(s.callAs(GUEST, apiVersions())));
        FrameConnection pipelined = s.connectAnonymously()
                .send(saslHandshake(PLAIN))
                .send(plainLogin(GUEST))
                .send(metadata());
        s.observe(
                "without waiting",
                Stream.generate(pipelined::receive).limit(3).map(s::errors).toList());
        s.observe(
                "frame of 1 MiB",
                begin(s, PLAIN)
                        .write(ByteBuffer.allocate(Integer.BYTES).putInt(1 << 20))
                        .receive());
    }

    static void plain(Scenario s) {
        BiConsumer<String, List<String>> login =
                (label, parts) -> attempt(s, label, begin(s, PLAIN), saslToken(String.join("\0", parts)));
        login.accept("valid", List.of("", GUEST, PASSWORD));
        login.accept("own authorization ID", List.of(GUEST, GUEST, PASSWORD));
        login.accept("other authorization ID", List.of(SUPERUSER, GUEST, PASSWORD));
        login.accept("wrong password", List.of("", GUEST, "wrong"));
        login.accept("empty password", List.of("", GUEST, ""));
        login.accept("unknown user", List.of("", "unknown", PASSWORD));
        login.accept("empty user", List.of("", "", PASSWORD));
        login.accept("two parts", List.of(GUEST, PASSWORD));
        login.accept("four parts", List.of("", GUEST, PASSWORD, "more"));
        login.accept("empty token", List.of());
    }

    static void scramFirstMessages(Scenario s) {
        BiConsumer<String, String> login =
                (label, first) -> s.observe(label, scram(s, SCRAM, first, PASSWORD, last -> last));
        login.accept("own authorization ID", FIRST_MESSAGE.replace("n,,", "n,a=" + GUEST + ","));
        login.accept("other authorization ID", FIRST_MESSAGE.replace("n,,", "n,a=" + SUPERUSER + ","));
        login.accept("optional channel binding", FIRST_MESSAGE.replace("n,,", "y,,"));
        login.accept("required channel binding", FIRST_MESSAGE.replace("n,,", "p=tls-unique,,"));
        login.accept("unknown user", FIRST_MESSAGE.replace(GUEST, "unknown"));
        login.accept("extension", FIRST_MESSAGE + ",tokenauth=false");
        login.accept("delegation token", FIRST_MESSAGE + ",tokenauth=true");
        login.accept("empty nonce", FIRST_MESSAGE.replace(NONCE, ""));
        login.accept("empty token", "");
    }

    static void scramProofs(Scenario s) {
        for (String mechanism : List.of(SCRAM, "SCRAM-SHA-512")) {
            s.observe(mechanism, scram(s, mechanism, FIRST_MESSAGE, PASSWORD, last -> last));
            s.observe(mechanism + ", wrong password", scram(s, mechanism, FIRST_MESSAGE, "wrong", last -> last));
        }
        BiConsumer<String, UnaryOperator<String>> login =
                (label, edit) -> s.observe(label, scram(s, SCRAM, FIRST_MESSAGE, PASSWORD, edit));
        login.accept("client nonce twice, as in librdkafka before 2.6.1", last -> last.replace(NONCE, NONCE + NONCE));
        login.accept("only the client nonce", last -> "c=biws,r=" + NONCE);
        login.accept("other channel binding", last -> last.replace("c=biws", "c=eSws"));
        login.accept("only the proof", last -> "");
    }

    /** After SaslHandshake version 0, a frame is only a token. */
    static void rawTokens(Scenario s) {
        for (String password : List.of(PASSWORD, "wrong")) {
            String label = password.equals(PASSWORD) ? "" : ", wrong password";
            FrameConnection plain = begin(s, PLAIN, 0);
            s.observe(PLAIN + label, outcome(s, plain, plain.exchangeRawToken("\0" + GUEST + "\0" + password)));
            FrameConnection scram = begin(s, SCRAM, 0);
            var challenge = (ByteBuffer) scram.exchangeRawToken(FIRST_MESSAGE);
            String proof = prove(s, SCRAM, FIRST_MESSAGE, Utils.toArray(challenge), password, last -> last);
            s.observe(SCRAM + label, outcome(s, scram, scram.exchangeRawToken(proof)));
        }
    }

    private static String scram(
            Scenario s, String mechanism, String first, String password, UnaryOperator<String> edit) {
        FrameConnection connection = begin(s, mechanism);
        Object response = connection.send(saslToken(first)).receive();
        if (response instanceof SaslAuthenticateResponseData challenge && challenge.errorCode() == 0) {
            String proof = prove(s, mechanism, first, challenge.authBytes(), password, edit);
            return "challenge, then "
                    + outcome(s, connection, connection.send(saslToken(proof)).receive());
        }
        return outcome(s, connection, response);
    }

    /**
     * Returns the client's final message of RFC 5802, and gives the correct response to it an alias.
     *
     * @param edit changes the message before it is signed
     */
    private static String prove(
            Scenario s, String mechanism, String first, byte[] challenge, String password, UnaryOperator<String> edit) {
        try {
            var formatter = new ScramFormatter(ScramMechanism.forMechanismName(mechanism));
            var server = new ServerFirstMessage(challenge);
            assertThat(server.nonce()).startsWith(NONCE).isNotEqualTo(NONCE);
            assertThat(server.iterations()).isGreaterThanOrEqualTo(4096);
            Base64.Encoder base64 = Base64.getEncoder();
            int headerLength = first.indexOf(",n=") + 1;
            String last = edit.apply("c=" + base64.encodeToString(Utils.utf8(first.substring(0, headerLength))) + ",r="
                    + server.nonce());
            byte[] signed = Utils.utf8(String.join(",", first.substring(headerLength), Utils.utf8(challenge), last));
            byte[] salted = formatter.saltedPassword(password, server.salt(), server.iterations());
            String signature = "v=" + base64.encodeToString(formatter.hmac(formatter.serverKey(salted), signed));
            s.alias(ByteBuffer.wrap(Utils.utf8(signature)), "SIGNATURE");
            byte[] key = formatter.clientKey(salted);
            return last + ",p="
                    + base64.encodeToString(ScramFormatter.xor(key, formatter.hmac(formatter.storedKey(key), signed)));
        } catch (GeneralSecurityException | SaslException e) {
            throw new IllegalStateException(e);
        }
    }

    private static FrameConnection begin(Scenario s, String mechanism) {
        return begin(s, mechanism, 1);
    }

    private static FrameConnection begin(Scenario s, String mechanism, int version) {
        FrameConnection connection = s.connectAnonymously();
        s.assertSuccess(connection.send(saslHandshake(mechanism), version).receive());
        return connection;
    }

    private static void attempt(Scenario s, String label, FrameConnection connection, ApiMessage request) {
        s.observe(label, outcome(s, connection, connection.send(request).receive()));
    }

    /** Describes a response, and whether the connection then serves requests. */
    private static String outcome(Scenario s, FrameConnection connection, Object response) {
        if (response.equals(CLOSED)) {
            return CLOSED;
        }
        boolean isServed = connection.send(metadata()).receive() instanceof MetadataResponseData cluster
                && !cluster.brokers().isEmpty();
        return s.format(response) + (isServed ? ", logged in" : ", not logged in");
    }
}
