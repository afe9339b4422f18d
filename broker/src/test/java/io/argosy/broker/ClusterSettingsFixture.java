package io.argosy.broker;

import static io.argosy.broker.TestProtos.assertOk;

import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.ReplaceSettingsRequest;

/** Changes the cluster settings of a cluster with one broker group. */
final class ClusterSettingsFixture {

    private final LocalCluster cluster;

    private long version;

    ClusterSettingsFixture(LocalCluster cluster) {
        this.cluster = cluster;
    }

    /** Returns once all replicas know. */
    void replace(ClusterSettings settings) throws Exception {
        var admin = cluster.admin(1);

        ReplaceSettingsRequest request = AccessSettings.replaceRequest(settings, ++version);

        assertOk(admin.replaceSettings(request).getStatus());
        cluster.awaitApplied();
    }
}
