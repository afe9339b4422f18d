package io.argosy.server.remoting;

import java.util.List;

/** The numbers of languages in binary headers, and versions as classic clients count them. */
public final class Language {

    private static final List<String> NAMES = List.of(
            "JAVA", "CPP", "DOTNET", "PYTHON", "DELPHI", "ERLANG", "RUBY", "OTHER", "HTTP", "GO", "PHP", "OMS", "RUST",
            "NODE_JS");

    private static final int OTHER = 7;

    /** The ordinal of 4.9.0; since 3.x each version takes two numbers, and a minor one has ten patches. */
    private static final int OF_490 = 393;

    private static final int OF_460 = OF_490 - 60;

    private Language() {}

    public static int number(String name) {
        int number = NAMES.indexOf(name);
        return number < 0 ? OTHER : number;
    }

    public static String name(int number) {
        return NAMES.get(number < 0 || number >= NAMES.size() ? OTHER : number);
    }

    /** Whether clients take an answer without a field that they need for a failure; others would read a zero. */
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

    /** For instance {@code 4.9.8}, of 409. */
    public static String version(int ordinal) {
        int digits = 490 + (ordinal - OF_490) / 2;
        return digits < 300 ? "" : digits / 100 + "." + digits / 10 % 10 + "." + digits % 10;
    }

    /** The other way; that of this server for a version of another form. */
    public static int ordinal(String version) {
        return version.matches("[3-9]\\.\\d\\.\\d")
                ? OF_490 + 2 * (Integer.parseInt(version.replace(".", "")) - 490)
                : Frame.OUR_VERSION;
    }
}
