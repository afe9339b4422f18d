package io.argosy.client.internal;

import java.net.InetAddress;
import java.net.UnknownHostException;

/** The local host name, which is resolved only once because the resolver may be slow. */
public final class HostName {

    public static final String LOCAL = resolve();

    private HostName() {}

    private static String resolve() {
        try {
            return InetAddress.getLocalHost().getHostName();
        } catch (UnknownHostException e) {
            return "localhost";
        }
    }
}
