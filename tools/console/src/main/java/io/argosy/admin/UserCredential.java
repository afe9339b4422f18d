package io.argosy.admin;

/** The name and secret of the user as whom requests authenticate. */
public record UserCredential(String user, String secret) {

    /** Omits the secret, so that it cannot appear in logs. */
    @Override
    public String toString() {
        return "Credential[" + user + "]";
    }
}
