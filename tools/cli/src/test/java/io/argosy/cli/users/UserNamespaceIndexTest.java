package io.argosy.cli.users;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.Grant;
import io.argosy.proto.v1.MissingRight;
import org.junit.jupiter.api.Test;

final class UserNamespaceIndexTest {

    private final UserNamespaceIndex index = new UserNamespaceIndex(ClusterSettings.newBuilder()
            .addNamespaces("teama")
            .addNamespaces("teamb")
            .addGrants(Grant.newBuilder().setUser("anna").setResource("topic:teama%*"))
            .addGrants(Grant.newBuilder().setUser("bob").setResource("topic:orders"))
            .build());

    private boolean has(String user, String resource) {
        return index.has(
                MissingRight.newBuilder().setUser(user).setResource(resource).build());
    }

    @Test
    void permissionsInOtherNamespacesAreDistinguishedFromOwnOnes() {
        assertThat(has("anna", "group:teama%billing")).isTrue();
        assertThat(has("anna", "topic:teamb%orders")).isFalse();
        assertThat(has("anna", "topic:orders")).isFalse();
        assertThat(has("bob", "topic:payments")).isTrue();
        assertThat(has("bob", "topic:teamb%orders")).isFalse();
    }

    /** While a cluster gets its first rights, nothing is known of its users. */
    @Test
    void userWithoutPermissionsHasNoKnownNamespace() {
        assertThat(has("new", "topic:teamb%orders")).isTrue();
    }
}
