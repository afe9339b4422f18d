package io.argosy.broker.protocol.remoting;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class DedupSenderIdAllocatorTest {

    private final DedupSenderIdAllocator allocator = new DedupSenderIdAllocator(7);

    @Test
    void framesWithDifferentMessageIdsShareASenderId() {
        long first = allocator.senderIdOf(messageIds("a"));

        assertThat(allocator.newId()).isNotEqualTo(first);
        assertThat(allocator.senderIdOf(messageIds("b", "c"))).isEqualTo(first);
    }

    @Test
    void messageIdNeverRepeatsUnderOneSenderId() {
        SplittableRandom random = new SplittableRandom(1);
        Set<String> sent = new HashSet<>();

        for (int i = 0; i < 20_000; i++) {
            // For long none is repeated, so that the bound is reached.
            String id = "id" + (i < 10_000 ? i : random.nextInt(10_000));
            assertThat(sent.add(allocator.senderIdOf(messageIds("other" + i, id)) + "/" + id))
                    .isTrue();
        }
    }

    private static List<String> messageIds(String... ids) {
        return List.of(ids);
    }
}
