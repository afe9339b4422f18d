package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.state.ReplicatedState;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.TokenIssuer;
import java.io.IOException;

/** The data that level 23 has added, for {@link GoldenWriter}: an issuer that assumes verified addresses. */
final class GoldenLevel23Features {

    /** {@link GoldenFeatures} stores it with the other cluster settings. */
    static final TokenIssuer ISSUER = GoldenLevel22Features.ISSUER.toBuilder()
            .setUrl(GoldenLevel22Features.ISSUER.getUrl() + "-addresses")
            .setAssumeEmailVerified(true)
            .build();

    private GoldenLevel23Features() {}

    /** Checks a replica that has applied its whole log, or a restored one. */
    static void assertStoredIn(StoppedReplica replica) throws IOException {
        ReplicatedState state = replica.replicated();
        var settings = ClusterSettings.parseFrom(
                state.settings().current().orElseThrow().content());

        assertThat(state.features().current()).isEqualTo(23);
        assertThat(settings.getTokenIssuersList()).contains(ISSUER);
    }
}
