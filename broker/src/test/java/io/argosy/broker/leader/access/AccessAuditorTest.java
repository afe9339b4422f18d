package io.argosy.broker.leader.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.proto.v1.ChangeNote;
import io.argosy.proto.v1.NoteKind;
import io.argosy.proto.v1.PassedOnBy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class AccessAuditorTest {

    private Instant now = Instant.parse("2026-01-31T12:00:00Z");
    private final List<ChangeNote> auditEvents = new ArrayList<>();
    private final AccessAuditor auditor = new AccessAuditor(() -> now);

    AccessAuditorTest() {
        auditor.setSink(auditEvents::add);
    }

    private static PassedOnBy operator(String user) {
        return PassedOnBy.newBuilder().setUser(user).setAddress("10.0.0.1:4711").build();
    }

    private List<String> auditEventTexts() {
        List<String> texts = auditEvents.stream()
                .map(note -> (note.getBy().getUser() + " " + note.getAction() + " " + note.getResource()).strip())
                .toList();
        auditEvents.clear();
        return texts;
    }

    @Test
    void topicReadsAreAuditedOnceAnHour() {
        auditor.recordRead(operator("anna"), "orders");
        auditor.recordRead(operator("anna"), "orders");
        auditor.recordRead(operator("bob"), "orders");
        auditor.recordRead(operator(""), "orders");
        auditor.recordRead(operator("anna"), "salaries");
        assertThat(auditEventTexts())
                .containsExactly(
                        "anna read messages topic:orders",
                        "bob read messages topic:orders",
                        "read messages topic:orders",
                        "anna read messages topic:salaries");

        now = now.plus(Duration.ofMinutes(59));
        auditor.recordRead(operator("anna"), "orders");
        assertThat(auditEventTexts()).isEmpty();
        now = now.plus(Duration.ofMinutes(1));
        auditor.recordRead(operator("anna"), "orders");
        assertThat(auditEventTexts()).containsExactly("anna read messages topic:orders");
    }

    @Test
    void rejectionIsAuditedWithCommandAndReason() {
        auditor.recordDenial(operator("anna"), "ListChanges", "", "lacks the right");

        assertThat(auditEvents).singleElement().satisfies(note -> {
            assertThat(note.getKind()).isEqualTo(NoteKind.NOTE_KIND_REFUSED);
            assertThat(note.getAction()).isEqualTo("list changes");
            assertThat(note.getDetails()).isEqualTo("lacks the right");
        });
    }

    @Test
    void anonymousClientsAreAuditedForEachHost() {
        for (String address : List.of("10.0.0.1:1", "10.0.0.1:2", "10.0.0.2:1")) {
            var client =
                    PassedOnBy.newBuilder().setUser(AccessAuditor.ANONYMOUS).setAddress(address);
            auditor.recordDenial(client.build(), "DeleteTopics", "topic:orders", "");
        }
        assertThat(auditEvents)
                .extracting(note -> note.getBy().getAddress())
                .containsExactly("10.0.0.1:1", "10.0.0.2:1");
    }

    @Test
    void rejectionsAreAuditedForEachResource() {
        for (String topic : List.of("a", "b", "a")) {
            auditor.recordDenial(operator("anna"), "AlterTopic", "topic:" + topic, "no");
            auditor.recordDenial(operator("anna"), "DeleteTopic", "topic:" + topic, "no");
        }
        assertThat(auditEventTexts())
                .containsExactly(
                        "anna alter topic topic:a",
                        "anna delete topic topic:a",
                        "anna alter topic topic:b",
                        "anna delete topic topic:b");

        for (int i = 0; i < 5 * AccessAuditor.EVENTS_MAX; i++) {
            auditor.recordDenial(operator("anna"), "AlterTopic", "topic:" + i, "no");
        }
        assertThat(auditEvents).hasSize(AccessAuditor.EVENTS_PER_CALLER_MAX - 4);
    }

    @Test
    void unauthenticatedCallersCannotFloodTheAuditLog() {
        for (int i = 0; i < 5 * AccessAuditor.EVENTS_MAX; i++) {
            auditor.recordFailedLogin("10.0.0.1:" + i, "user-" + i, "no");
        }
        assertThat(auditEvents).hasSize(AccessAuditor.EVENTS_PER_CALLER_MAX);
        assertThat(auditEvents.get(AccessAuditor.EVENTS_PER_CALLER_MAX - 1).getDetails())
                .contains("more of this is not noted");

        for (int i = 0; i < 5 * AccessAuditor.EVENTS_MAX; i++) {
            auditor.recordFailedLogin("10.0." + i + ".1:4711", "x".repeat(1000), "no");
        }
        assertThat(auditEvents).hasSize(AccessAuditor.EVENTS_MAX + 1).allMatch(note -> note.getSerializedSize() < 300);
        assertThat(auditEvents.get(AccessAuditor.EVENTS_MAX).getAction())
                .as("that some are left out is noted itself")
                .isEqualTo("leave out notes");
        auditor.recordRead(operator("anna"), "orders");
        assertThat(auditEvents).hasSize(AccessAuditor.EVENTS_MAX + 2);

        now = now.plus(Duration.ofHours(1));
        auditor.recordFailedLogin("10.0.0.9:1", "anna", "no");
        assertThat(auditEvents.get(AccessAuditor.EVENTS_MAX + 2).getAction()).isEqualTo("log in");
    }
}
