package io.argosy.server.session;

import io.argosy.wire.name.HostPortFormat;
import io.argosy.wire.protocol.ClientHeaders;
import io.argosy.wire.protocol.KnownClient;
import io.argosy.wire.protocol.ShareConsumerTerms;
import io.grpc.Attributes;
import io.grpc.Grpc;
import java.net.InetSocketAddress;

/**
 * Describes a client's library and location for operators. Unknown values are empty strings.
 *
 * @param language the language that the client reports, such as JAVA or GO
 * @param version the library version; for the Argosy client, it starts with the library name
 * @param address the remote address of the connection, which may be a proxy
 * @param namespace the namespace that the client reports
 * @param isKafka whether the client is a Kafka producer, or a Kafka consumer that commits offsets
 */
public record ClientLibraryInfo(
        String language, String version, String address, String namespace, KnownClient client, boolean isKafka) {

    public static final ClientLibraryInfo UNKNOWN = new ClientLibraryInfo("", "", "", "", KnownClient.UNKNOWN, false);

    /** The maximum length of each stored value, because clients can send arbitrary text. */
    private static final int CHARACTERS_MAX = 100;

    /**
     * Extracts a client's language, version and address from one of its calls.
     *
     * @param connection the transport attributes of the call
     */
    static ClientLibraryInfo of(ClientHeaders headers, Attributes connection, String namespace) {
        KnownClient client = headers.client();
        String version = client == KnownClient.ARGOSY ? headers.userAgent().split(" ", 2)[0] : headers.clientVersion();
        String address = !headers.forwarded()
                        && connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress from
                ? HostPortFormat.format(from.getAddress().getHostAddress(), from.getPort())
                : "";
        return new ClientLibraryInfo(
                client == KnownClient.NODE_JS ? "NODEJS" : truncate(headers.language()),
                truncate(version),
                address,
                truncate(namespace),
                client,
                false);
    }

    /** Describes a member of a Kafka consumer group. */
    public static ClientLibraryInfo ofKafkaMember(String address, KnownClient client) {
        return new ClientLibraryInfo("", "kafka", address, "", client, true);
    }

    /** Describes a Kafka share consumer. It leases messages, so the rules for members that commit offsets do not apply. */
    public static ClientLibraryInfo ofShareConsumer(String address) {
        return new ClientLibraryInfo("", ShareConsumerTerms.LIBRARY_VERSION, address, "", KnownClient.UNKNOWN, false);
    }

    private static String truncate(String text) {
        return text.length() <= CHARACTERS_MAX ? text : text.substring(0, CHARACTERS_MAX);
    }
}
