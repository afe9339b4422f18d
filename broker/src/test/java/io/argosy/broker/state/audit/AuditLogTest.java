package io.argosy.broker.state.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.state.audit.AuditLog.AuditEvent;
import io.argosy.broker.state.command.RecordAuditEvent;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.StateStore;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

class AuditLogTest {

    private final StateStore store = new InMemoryStateStore();
    private AuditLog auditLog = new AuditLog(store);
    private long logIndex;

    private long applyAuditEvent(long about, String text, long millis) {
        ByteBuffer payload =
                new RecordAuditEvent(millis, about, ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8))).encode();
        return (Long) auditLog.applyInMemory(LogEntry.of(++logIndex, 1, EntryType.COMMAND, payload), payload, millis);
    }

    private long recordEvent(String room, int kept, String text) {
        ByteBuffer payload = new RecordAuditEvent(
                        1,
                        RecordAuditEvent.NEW_EVENT_NUMBER,
                        room,
                        kept,
                        ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)))
                .encode();
        return (Long) auditLog.applyInMemory(LogEntry.of(++logIndex, 1, EntryType.COMMAND, payload), payload, 1);
    }

    private void writeToStore() {
        try (StateStore.Batch batch = store.newBatch()) {
            auditLog.writeChanges(batch);
            store.write(batch, logIndex);
        }
    }

    private static String text(ByteBuffer content) {
        return StandardCharsets.UTF_8.decode(content.duplicate()).toString();
    }

    private static List<String> texts(List<AuditEvent> changes) {
        return changes.stream()
                .map(change -> change.number() + " " + text(change.details())
                        + change.outcome().map(outcome -> " " + text(outcome)).orElse(""))
                .toList();
    }

    @Test
    void eventsAreListedNewestFirstWithTheirOutcomes() {
        long first = applyAuditEvent(RecordAuditEvent.NEW_EVENT_NUMBER, "a", 10);
        long second = applyAuditEvent(RecordAuditEvent.NEW_EVENT_NUMBER, "b", 20);
        applyAuditEvent(first, "done", 30);
        writeToStore();
        applyAuditEvent(RecordAuditEvent.NEW_EVENT_NUMBER, "c", 40);
        applyAuditEvent(second, "refused", 50);
        writeToStore();

        assertThat(texts(auditLog.newestEvents(0, 0, 10))).containsExactly("3 c", "2 b refused", "1 a done");
        assertThat(texts(auditLog.newestEvents(0, 20, 10))).containsExactly("3 c", "2 b refused");
        assertThat(texts(auditLog.newestEvents(3, 0, 1))).containsExactly("2 b refused");
        assertThat(auditLog.newestEvents(0, 0, 1).get(0).millis()).isEqualTo(40);
    }

    @Test
    void sequenceNumbersContinueAfterARestart() {
        applyAuditEvent(RecordAuditEvent.NEW_EVENT_NUMBER, "a", 10);
        applyAuditEvent(1, "done", 11);
        writeToStore();

        auditLog = new AuditLog(store);

        assertThat(applyAuditEvent(RecordAuditEvent.NEW_EVENT_NUMBER, "b", 20)).isEqualTo(2);
    }

    @Test
    void oldestEventsAreEvictedAndTheirLateOutcomesIgnored() {
        for (int i = 1; i <= AuditLog.EVENTS_MAX + 2; i++) {
            applyAuditEvent(RecordAuditEvent.NEW_EVENT_NUMBER, "x", i);
        }
        writeToStore();
        applyAuditEvent(2, "done", 1);
        applyAuditEvent(3, "done", 1);
        writeToStore();

        List<AuditEvent> kept = auditLog.newestEvents(0, 0, 2 * AuditLog.EVENTS_MAX);
        assertThat(kept).hasSize(AuditLog.EVENTS_MAX);
        assertThat(texts(kept.subList(AuditLog.EVENTS_MAX - 1, AuditLog.EVENTS_MAX)))
                .containsExactly("3 x done");
        int[] rows = {0};
        store.scan(StateStore.Family.META, new byte[] {'c'}, new byte[] {'d'}, (key, value) -> ++rows[0] > 0);
        assertThat(rows[0]).isEqualTo(AuditLog.EVENTS_MAX + 1);
    }

    @Test
    void auditCategoryEvictsOnlyItsOwnEvents() {
        applyAuditEvent(RecordAuditEvent.NEW_EVENT_NUMBER, "before rooms", 1);
        recordEvent("rights", 10, "create user");
        long first = recordEvent("change:shop", 3, "a");
        for (int i = 0; i < AuditLog.EVENTS_MAX + 10; i++) {
            recordEvent("change:neighbour", 3, "noise");
            if (i % 1000 == 0) {
                writeToStore();
            }
        }
        applyAuditEvent(first, "done", 1);
        applyAuditEvent(first + 1, "an outcome of noise that is forgotten", 1);
        writeToStore();

        assertThat(texts(auditLog.newestEvents(0, 0, 100)))
                .hasSize(6)
                .endsWith("3 a done", "2 create user", "1 before rooms");
        assertThat(texts(auditLog.newestEvents(0, 0, 2, note -> !text(note).equals("noise"))))
                .containsExactly("3 a done", "2 create user");
        int[] rows = {0};
        store.scan(StateStore.Family.META, new byte[] {'c'}, new byte[] {'d'}, (key, value) -> ++rows[0] > 0);
        assertThat(rows[0]).isEqualTo(7);
    }

    /** However entries are grouped into writes, and wherever a replica was started again. */
    @Test
    void auditCategoriesSurviveARestart() {
        for (int i = 0; i < 5; i++) {
            recordEvent("read:anna", 3, "r" + i);
            writeToStore();
        }

        auditLog = new AuditLog(store);

        assertThat(recordEvent("read:anna", 3, "r5")).isEqualTo(6);
        applyAuditEvent(4, "done", 1);
        applyAuditEvent(3, "late", 1);
        writeToStore();
        assertThat(texts(auditLog.newestEvents(0, 0, 10))).containsExactly("6 r5", "5 r4", "4 r3 done");
    }
}
