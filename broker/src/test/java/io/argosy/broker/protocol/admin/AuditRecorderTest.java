package io.argosy.broker.protocol.admin;

import static io.argosy.broker.protocol.admin.AuditEventFormatter.TRUNCATE_ACTION;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.proto.v1.ChangeNote;
import java.util.List;
import org.junit.jupiter.api.Test;

class AuditRecorderTest {

    @Test
    void purgesTruncationsAndOtherChangesHaveSeparateRetentionBuckets() {
        assertThat(List.of(
                        bucketOf(TRUNCATE_ACTION, "topic:app-repartition"),
                        bucketOf(TRUNCATE_ACTION, "topic:important"),
                        bucketOf("create topic", "topic:app-repartition")))
                .doesNotHaveDuplicates();
    }

    private static String bucketOf(String action, String resource) {
        ChangeNote note =
                ChangeNote.newBuilder().setAction(action).setResource(resource).build();
        return AuditRecorder.commandsOfCompletedChange(note, 1).get(0).retentionBucket();
    }
}
