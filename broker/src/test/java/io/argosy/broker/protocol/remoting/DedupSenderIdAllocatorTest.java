package io.argosy.broker.protocol.remoting;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class DedupSenderIdAllocatorTest {

    private final DedupSenderIdAllocator senders = new DedupSenderIdAllocator(7);

    @Test
    void framesWithDifferentMessageIdsShareASenderId() {
        long first = senders.senderIdOf(frame("a"));

        assertThat(senders.newId()).isNotEqualTo(first);
        assertThat(senders.senderIdOf(frame("b", "c"))).isEqualTo(first);
    }

    @Test
    void messageIdNeverRepeatsUnderOneSenderId() {
        SplittableRandom random = new SplittableRandom(1);
        Set<String> sent = new HashSet<>();

        for (int i = 0; i < 20_000; i++) {
            // For long none is repeated, so that the bound is reached.
            String id = "id" + (i < 10_000 ? i : random.nextInt(10_000));
            assertThat(sent.add(senders.senderIdOf(frame("other" + i, id)) + "/" + id))
                    .isTrue();
        }
    }

    private static List<String> frame(String... ids) {
        return List.of(ids);
    }
}
