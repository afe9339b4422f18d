package io.argosy.server.remoting;

import java.util.List;

/**
 * Converts the codes in a RocketMQ remoting header to names and back. The codes identify the client's programming
 * language and its RocketMQ version.
 */
public final class ClientLanguageCodes {

    private static final List<String> NAMES = List.of(
            "JAVA", "CPP", "DOTNET", "PYTHON", "DELPHI", "ERLANG", "RUBY", "OTHER", "HTTP", "GO", "PHP", "OMS", "RUST",
            "NODE_JS");

    private static final int OTHER_LANGUAGE = 7;

    /**
     * The number that stands for RocketMQ version 4.9.0 in a remoting header. Other version numbers are computed from
     * it: since 3.x, each patch version adds 2 and each minor version adds 20.
     */
    private static final int VERSION_4_9_0 = 393;

    private static final int VERSION_4_6_0 = VERSION_4_9_0 - 60;

    private ClientLanguageCodes() {}

    public static int codeOf(String name) {
        int number = NAMES.indexOf(name);
        return number < 0 ? OTHER_LANGUAGE : number;
    }

    public static String nameOf(int number) {
        return NAMES.get(number < 0 || number >= NAMES.size() ? OTHER_LANGUAGE : number);
    }

    /**
     * Returns whether remoting clients in the given language treat a response that lacks a required field as a failure.
     * Clients in other languages read the missing field as 0.
     */
    static boolean failsOnMissingResponseField(int number) {
        String name = nameOf(number);
        return name.equals("JAVA") || name.equals("GO");
    }

    /**
     * Returns whether the client accepts an IPv6 address as a message's store host, which is the broker that stored the
     * message. RocketMQ's C++ client and its Java clients before 4.6.0 cannot decode such an address. Its Go client
     * cannot connect to it.
     */
    public static boolean supportsIpv6Hosts(int number, int version) {
        return nameOf(number).equals("JAVA") && version >= VERSION_4_6_0;
    }

    /** Returns whether the number is that of RocketMQ's C++ client, on which its Python client is also built. */
    public static boolean isCpp(int number) {
        return nameOf(number).equals("CPP");
    }

    /** Converts the version number in a remoting header to a RocketMQ version, for example 409 to {@code 4.9.8}. */
    public static String versionName(int ordinal) {
        int digits = 490 + (ordinal - VERSION_4_9_0) / 2;
        return digits < 300 ? "" : digits / 100 + "." + digits / 10 % 10 + "." + digits % 10;
    }

    /**
     * Converts a RocketMQ version such as {@code 4.9.8} to its number in a remoting header. For a version in any other
     * form, returns the number that this server reports.
     */
    public static int versionOrdinal(String version) {
        return version.matches("[3-9]\\.\\d\\.\\d")
                ? VERSION_4_9_0 + 2 * (Integer.parseInt(version.replace(".", "")) - 490)
                : RemotingFrame.SERVER_VERSION;
    }
}
