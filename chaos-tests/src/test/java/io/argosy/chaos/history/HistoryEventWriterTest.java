package io.argosy.chaos.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HistoryEventWriterTest {

    @TempDir
    private Path directory;

    /** More than the file holds at first. */
    @Test
    void eventsAreReadWhileTheFileGrows() throws IOException {
        List<HistoryEvent> written = new ArrayList<>();
        List<HistoryEvent> read = new ArrayList<>();
        Path file = directory.resolve("facts");
        try (HistoryEventWriter log = new HistoryEventWriter(file);
                HistoryEventReader reader = new HistoryEventReader(file)) {
            for (int i = 0; i < 150_000; i++) {
                HistoryEvent event = i % 2 == 0
                        ? HistoryEvent.sent(i, ChaosMessageKind.LATER, i, 7L * i, 9L * i)
                        : HistoryEvent.delivered(ChaosConsumerGroup.SEEKING, -i, 3, 4, 5);
                log.add(event);
                written.add(event);
                if (i % 40_000 == 0) {
                    reader.readNewEvents(read::add);
                    assertThat(read).hasSize(i + 1);
                }
            }
            reader.readNewEvents(read::add);
        }
        assertThat(read).isEqualTo(written);
    }
}
