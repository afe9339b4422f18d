package io.argosy.server.remoting;

import java.util.List;

/** Converts the language numbers and version ordinals in the headers of remoting clients. */
public final class ClientLanguageCodes {

    private static final List<String> NAMES = List.of(
            "JAVA", "CPP", "DOTNET", "PYTHON", "DELPHI", "ERLANG", "RUBY", "OTHER", "HTTP", "GO", "PHP", "OMS", "RUST",
            "NODE_JS");

    private static final int OTHER = 7;

    /**
     * The number that stands for version 4.9.0 in a remoting header. Since 3.x, RocketMQ uses two numbers per version,
     * and reserves ten patch versions per minor version.
     */
    private static final int OF_490 = 393;

    private static final int OF_460 = OF_490 - 60;

    private ClientLanguageCodes() {}

    public static int number(String name) {
        int number = NAMES.indexOf(name);
        return number < 0 ? OTHER : number;
    }

    public static String name(int number) {
        return NAMES.get(number < 0 || number >= NAMES.size() ? OTHER : number);
    }

    /**
     * Returns whether clients in this language treat a response without a required field as a failure. Others would
     * read 0.
     */
    static boolean failsWithoutField(int number) {
        String name = name(number);
        return name.equals("JAVA") || name.equals("GO");
    }

    /**
     * Returns whether the client can use an IPv6 store host. The C++ client and Java clients before 4.6.0 cannot decode
     * one, and the Go client cannot connect to one.
     */
    public static boolean supportsIpv6Hosts(int number, int version) {
        return name(number).equals("JAVA") && version >= OF_460;
    }

    /** Returns whether this is the C++ client, which the Python binding also uses. */
    public static boolean isCpp(int number) {
        return name(number).equals("CPP");
    }

    /** Returns the version for an ordinal, for example {@code 4.9.8} for 409. */
    public static String version(int ordinal) {
        int digits = 490 + (ordinal - OF_490) / 2;
        return digits < 300 ? "" : digits / 100 + "." + digits / 10 % 10 + "." + digits % 10;
    }

    /** Returns the ordinal of a version, or the ordinal of this server if the version has another form. */
    public static int ordinal(String version) {
        return version.matches("[3-9]\\.\\d\\.\\d")
                ? OF_490 + 2 * (Integer.parseInt(version.replace(".", "")) - 490)
                : RemotingFrame.OUR_VERSION;
    }
}
