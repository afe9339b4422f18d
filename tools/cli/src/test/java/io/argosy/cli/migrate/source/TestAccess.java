package io.argosy.cli.migrate.source;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Creates the {@link SourceAccess} of a test. */
public final class TestAccess {

    private TestAccess() {}

    static SourceAccess of(String nameServer, Duration patience) {
        return new SourceAccess(List.of(nameServer), Optional.empty(), Optional.empty(), Optional.empty(), patience);
    }

    public static SourceAccess asUser(SourceAccess access, String accessKey, String secretKey) {
        return new SourceAccess(
                access.nameServers(),
                access.cluster(),
                Optional.of(new SourceAccess.Credentials(accessKey, secretKey)),
                access.tls(),
                access.patience());
    }
}
