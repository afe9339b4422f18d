package io.argosy.wire.protocol;

import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Status;
import io.grpc.Metadata;
import java.util.Optional;

/**
 * What official clients say of themselves with each call (client-plane 4). What a client did not send is
 * empty.
 *
 * @param clientId opaque, unique per client object
 * @param language JAVA, GO, CPP, DOTNET, PYTHON, RUST; Node says HTTP
 * @param userAgent gRPC's own header
 * @param requestId for logs
 * @param authorization signature of the client, empty if it has no access key
 * @param dateTime what it signed
 * @param certifiedUser that its certificate stands for, empty if it has shown none
 * @param certifiedMillis when that certificate was made
 * @param beganMillis when the call or stream came to this server; 0 on ports that judge no client
 * @param passedOn another server of the cluster has taken the call, and brought it here
 * @param plaintext that server's client spoke no TLS with it
 * @param elsewhere the client, or a server that passed its call on, is on another machine
 */
public record ClientHeaders(
        String clientId,
        String language,
        String clientVersion,
        String namespace,
        String userAgent,
        String requestId,
        String authorization,
        String dateTime,
        String certifiedUser,
        long certifiedMillis,
        long beganMillis,
        boolean passedOn,
        boolean plaintext,
        boolean elsewhere) {

    /** Clients make it of the name of their machine, which has 253 at most, and some numbers. */
    public static final int CLIENT_ID_CHARS_MAX = 512;

    private static final Metadata.Key<String> CLIENT_ID = key("x-mq-client-id");
    private static final Metadata.Key<String> LANGUAGE = key("x-mq-language");
    private static final Metadata.Key<String> CLIENT_VERSION = key("x-mq-client-version");
    private static final Metadata.Key<String> NAMESPACE = key("x-mq-namespace");
    private static final Metadata.Key<String> USER_AGENT = key("user-agent");
    private static final Metadata.Key<String> REQUEST_ID = key("x-mq-request-id");
    private static final Metadata.Key<String> AUTHORIZATION = key("authorization");
    private static final Metadata.Key<String> DATE_TIME = key("x-mq-date-time");
    /** Set by the listener, which takes away what a client says there. */
    public static final Metadata.Key<String> CERTIFIED_USER = key("x-argosy-certified-user");

    /** As {@link #CERTIFIED_USER}. */
    public static final Metadata.Key<Long> CERTIFIED_MILLIS = Metadata.Key.of("x-argosy-certified-since", new Millis());

    /** As {@link #CERTIFIED_USER}. */
    public static final Metadata.Key<Long> BEGAN_MILLIS = Metadata.Key.of("x-argosy-began", new Millis());

    /** What is no number is 0: a client may have sent it. */
    private static final class Millis implements Metadata.AsciiMarshaller<Long> {

        private static final int DIGITS_MAX = 18;

        @Override
        public String toAsciiString(Long value) {
            return Long.toString(value);
        }

        @Override
        public Long parseAsciiString(String text) {
            for (int i = 0; i < text.length(); i++) {
                if (text.charAt(i) < '0' || text.charAt(i) > '9') {
                    return 0L;
                }
            }
            return text.isEmpty() || text.length() > DIGITS_MAX ? 0L : Long.parseLong(text);
        }
    }

    /** The listener takes it away from callers that are no servers, as far as it knows them. */
    public static final Metadata.Key<String> PASSED_ON = key("x-argosy-passed-on");

    /** "true" or "false"; the last counts. The listener adds it for callers on other machines, and removes none. */
    public static final Metadata.Key<String> ELSEWHERE = key("x-argosy-elsewhere");

    /** As its value, if the client spoke no TLS. Older servers always say something else. */
    private static final String PLAINTEXT = "plaintext";

    /** Of the client whose call is passed on. */
    private static final Metadata.Key<String> PASSED_USER_AGENT = key("x-argosy-user-agent");

    /** From the metadata of a call. */
    public static ClientHeaders of(Metadata metadata) {
        return new ClientHeaders(
                text(metadata, CLIENT_ID),
                text(metadata, LANGUAGE),
                text(metadata, CLIENT_VERSION),
                text(metadata, NAMESPACE),
                text(metadata, metadata.containsKey(PASSED_USER_AGENT) ? PASSED_USER_AGENT : USER_AGENT),
                text(metadata, REQUEST_ID),
                text(metadata, AUTHORIZATION),
                text(metadata, DATE_TIME),
                text(metadata, CERTIFIED_USER),
                millis(metadata, CERTIFIED_MILLIS),
                millis(metadata, BEGAN_MILLIS),
                metadata.containsKey(PASSED_ON),
                text(metadata, PASSED_ON).equals(PLAINTEXT),
                Boolean.parseBoolean(text(metadata, ELSEWHERE)));
    }

    /**
     * For passing a call on.
     *
     * @param encrypted whether the client speaks TLS
     */
    public Metadata toMetadata(boolean encrypted) {
        Metadata metadata = new Metadata();
        metadata.put(CLIENT_ID, clientId);
        metadata.put(LANGUAGE, language);
        metadata.put(CLIENT_VERSION, clientVersion);
        metadata.put(NAMESPACE, namespace);
        metadata.put(REQUEST_ID, requestId);
        if (!authorization.isEmpty()) {
            metadata.put(AUTHORIZATION, authorization);
            metadata.put(DATE_TIME, dateTime);
        }
        if (!certifiedUser.isEmpty()) {
            metadata.put(CERTIFIED_USER, certifiedUser);
            metadata.put(CERTIFIED_MILLIS, certifiedMillis);
        }
        // gRPC sets its own in the usual place.
        metadata.put(PASSED_USER_AGENT, userAgent);
        metadata.put(PASSED_ON, encrypted ? "true" : PLAINTEXT);
        metadata.put(ELSEWHERE, Boolean.toString(elsewhere));
        return metadata;
    }

    /** What is wrong with the client's id, for the client. */
    public Optional<Status> idProblem() {
        if (clientId.isEmpty()) {
            return Optional.of(Statuses.of(Code.CLIENT_ID_REQUIRED, "the header x-mq-client-id is missing"));
        }
        return clientId.length() <= CLIENT_ID_CHARS_MAX
                ? Optional.empty()
                : Optional.of(Statuses.of(
                        Code.BAD_REQUEST,
                        "the client id has " + clientId.length() + " characters, and the maximum is "
                                + CLIENT_ID_CHARS_MAX));
    }

    /** The client of Node.js, which has no usable language header. */
    public boolean node() {
        return userAgent.startsWith("grpc-node-js");
    }

    public boolean python() {
        return language.equals("PYTHON");
    }

    /** A client of the remoting protocol: its calls are made in the server, and gRPC adds no header of its own. */
    public boolean classic() {
        return userAgent.isEmpty();
    }

    /** The client of this project, which says that it speaks as the official one in Java. */
    public boolean argosy() {
        return userAgent.startsWith("argosy-client/");
    }

    private static String text(Metadata metadata, Metadata.Key<String> key) {
        String value = metadata.get(key);
        return value == null ? "" : value;
    }

    private static long millis(Metadata metadata, Metadata.Key<Long> key) {
        Long value = metadata.get(key);
        return value == null ? 0 : value;
    }

    private static Metadata.Key<String> key(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }
}
