package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.state.feature.Feature;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.DescribeReplicaRequest;
import io.argosy.proto.v1.DescribeSettingsRequest;
import io.argosy.proto.v1.ReplaceSettingsRequest;
import io.argosy.proto.v1.SettingsStamp;
import java.time.Duration;

/** What the whole cluster shares, as an operator changes it; for a cluster of one broker group. */
final class SharedTable {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final LocalCluster cluster;
    private final int replicas;
    private long version;

    SharedTable(LocalCluster cluster, int replicas) {
        this.cluster = cluster;
        this.replicas = replicas;
    }

    /** Returns once all replicas know. */
    void replace(ClusterSettings settings) throws Exception {
        var admin = cluster.admin(1);
        await().atMost(PATIENCE)
                .until(() -> admin.describeReplica(DescribeReplicaRequest.getDefaultInstance())
                                .getFeatureLevelInForce()
                        == Feature.LEVEL_SUPPORTED);
        ReplaceSettingsRequest request = AccessSettings.replacement(settings, ++version);
        SettingsStamp stamp = request.getTable().getStamp();
        assertThat(admin.replaceSettings(request).getStatus().getCode()).isEqualTo(AdminCode.ADMIN_CODE_OK);
        for (int replica = 1; replica <= replicas; replica++) {
            var each = cluster.admin(replica);
            await().atMost(PATIENCE)
                    .until(() -> each.describeSettings(DescribeSettingsRequest.getDefaultInstance())
                            .getTable()
                            .getStamp()
                            .equals(stamp));
        }
    }
}
