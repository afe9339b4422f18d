package io.argosy.wire.name;

import java.net.InetSocketAddress;
import java.util.regex.Pattern;

/** Formats and parses {@code host:port} addresses. An IPv6 host is enclosed in brackets, as in {@code [::1]:8081}. */
public final class HostPortFormat {

    private static final Pattern LOOPBACK = Pattern.compile("(?i)localhost|127(\\.\\d{1,3}){1,3}|::1|\\[::1]");

    private HostPortFormat() {}

    /** Returns whether the host is "localhost" or a loopback address, without a DNS lookup. */
    public static boolean isLoopback(String host) {
        return LOOPBACK.matcher(host).matches();
    }

    public static String format(String host, int port) {
        return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
    }

    /** Formats the address with its original host string, without a DNS lookup. */
    public static String format(InetSocketAddress address) {
        return format(address.getHostString(), address.getPort());
    }

    /** Returns the text before the port, including any brackets, or an empty string if there is no port. */
    public static String host(String address) {
        return address.substring(0, Math.max(0, address.lastIndexOf(':')));
    }

    /**
     * Parses {@code host:port} without resolving the host, so that each new connection resolves it again.
     *
     * @throws IllegalArgumentException if the text is not {@code host:port}
     */
    public static InetSocketAddress parseUnresolved(String text) {
        int colon = text.lastIndexOf(':');
        String host = host(text);
        if (host.startsWith("[") && host.endsWith("]")) {
            host = host.substring(1, host.length() - 1);
        }
        try {
            if (!host.isEmpty()) {
                return InetSocketAddress.createUnresolved(host, Integer.parseInt(text.substring(colon + 1)));
            }
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("'" + text + "' is not host:port", e);
        }
        throw new IllegalArgumentException("'" + text + "' is not host:port");
    }
}
