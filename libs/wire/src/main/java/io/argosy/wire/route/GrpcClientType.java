package io.argosy.wire.route;

/**
 * The types of gRPC client, distinguished by how they handle a broker's addresses. A client's type is detected only
 * from its headers. The behaviors come from the clients' source code and are pinned by tests.
 */
public enum GrpcClientType {

    /**
     * RocketMQ's Java client and all unknown clients. It tries the addresses in order and resolves host names itself.
     */
    JAVA(MultiAddressSupport.NAMES_TOO, false, false),

    /**
     * The Argosy Java client. It handles addresses like {@link #JAVA}, but keeps working while a broker group is down,
     * and reports when it has skipped that group's messages.
     */
    ARGOSY(MultiAddressSupport.NAMES_TOO, false, false),

    /** The Go client, which up to version 5.1.2 starts only if it can reach every address. */
    GO(MultiAddressSupport.NAMES_TOO, true, false),

    /** The Rust client, which spreads its calls over all addresses, including unreachable ones. */
    RUST(MultiAddressSupport.NAMES_TOO, true, true),

    /** The C++ client, which always tries the first address first. */
    CPP(MultiAddressSupport.LITERALS, false, true),

    PYTHON(MultiAddressSupport.LITERALS, false, true),

    /**
     * The Python and Node.js clients over TLS, which expect the same host name in the certificates of all addresses of
     * a broker.
     */
    CHECKS_NAMES(MultiAddressSupport.NEVER, false, true),

    /**
     * The Node.js client. It needs a scheme before the first host, because it treats a plain list as one name. It also
     * keeps a session for every address order that it has seen.
     */
    NODE(MultiAddressSupport.LITERALS, false, true),

    /** The C# client, which uses only the first address, and retries a failed send on a broker with another name. */
    DOTNET(MultiAddressSupport.NEVER, true, true);

    private enum MultiAddressSupport {
        NEVER,
        LITERALS,
        NAMES_TOO
    }

    private final MultiAddressSupport several;
    private final boolean liveOnly;
    private final boolean bracketsIpv6;

    GrpcClientType(MultiAddressSupport several, boolean liveOnly, boolean bracketsIpv6) {
        this.several = several;
        this.liveOnly = liveOnly;
        this.bracketsIpv6 = bracketsIpv6;
    }

    /**
     * @param language the value of the {@code x-mq-language} header
     * @param node whether the caller is the Node.js client
     * @param encrypted whether the caller uses TLS
     */
    public static GrpcClientType of(String language, boolean node, boolean encrypted) {
        if (encrypted && (node || language.equals("PYTHON"))) {
            return CHECKS_NAMES;
        }
        if (node) {
            return NODE;
        }
        return switch (language) {
            case "GO" -> GO;
            case "RUST" -> RUST;
            case "CPP" -> CPP;
            case "PYTHON" -> PYTHON;
            case "DOTNET" -> DOTNET;
            default -> JAVA;
        };
    }

    /** Returns whether the client uses grpc-java, which has its own rules for resolving host names. */
    boolean isJava() {
        return this == JAVA || this == ARGOSY;
    }

    /**
     * Returns whether one unresponsive broker group makes the client fail entirely (rocketmq-clients#818) or retry that
     * group endlessly.
     */
    boolean needsAllGroups() {
        return this != ARGOSY;
    }

    /**
     * Returns whether the client can use several addresses for one broker. If it cannot, each replica must appear as a
     * separate broker.
     */
    boolean acceptsSeveral(boolean literalsOfOneFamily) {
        return several == MultiAddressSupport.NAMES_TOO
                || (several == MultiAddressSupport.LITERALS && literalsOfOneFamily);
    }

    /**
     * Returns whether the client must get only live replicas, because an unresponsive address causes it long delays.
     */
    boolean liveOnly() {
        return liveOnly;
    }

    /**
     * Returns whether the route must put IPv6 addresses in brackets, because the client appends the port without adding
     * them.
     */
    boolean bracketsIpv6() {
        return bracketsIpv6;
    }
}
