package io.argosy.admin;

/** As whom a command speaks to the cluster: the name of a user, and the user's secret. */
public record Credential(String user, String secret) {

    /** Without the secret, which gets into no log. */
    @Override
    public String toString() {
        return "Credential[" + user + "]";
    }
}
