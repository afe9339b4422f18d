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

    private boolean isInUserNamespace(String user, String resource) {
        return index.isInUserNamespace(
                MissingRight.newBuilder().setUser(user).setResource(resource).build());
    }

    @Test
    void permissionsInOwnAndForeignNamespacesAreDistinguished() {
        assertThat(isInUserNamespace("anna", "group:teama%billing")).isTrue();
        assertThat(isInUserNamespace("anna", "topic:teamb%orders")).isFalse();
        assertThat(isInUserNamespace("anna", "topic:orders")).isFalse();
        assertThat(isInUserNamespace("bob", "topic:payments")).isTrue();
        assertThat(isInUserNamespace("bob", "topic:teamb%orders")).isFalse();
    }

    /** This is the case while the first permissions of a cluster are being granted. */
    @Test
    void userWithoutPermissionsHasNoKnownNamespace() {
        assertThat(isInUserNamespace("new", "topic:teamb%orders")).isTrue();
    }
}
