package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.ReplaceSettingsRequest;

/** What the whole cluster shares, as an operator changes it; for a cluster of one broker group. */
final class ClusterSettingsFixture {

    private final LocalCluster cluster;

    private long version;

    ClusterSettingsFixture(LocalCluster cluster) {
        this.cluster = cluster;
    }

    /** Returns once all replicas know. */
    void replace(ClusterSettings settings) throws Exception {
        var admin = cluster.admin(1);

        ReplaceSettingsRequest request = AccessSettings.replacement(settings, ++version);

        assertThat(admin.replaceSettings(request).getStatus().getCode()).isEqualTo(AdminCode.ADMIN_CODE_OK);
        cluster.awaitApplied();
    }
}
