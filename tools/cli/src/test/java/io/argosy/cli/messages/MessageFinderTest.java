package io.argosy.cli.messages;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.admin.query.DisplayMessage;
import io.argosy.admin.query.MessageFinder;
import io.argosy.admin.query.MessageWithOutcomes;
import io.argosy.proto.v1.FoundMessage;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class MessageFinderTest {

    /** The client for Rust writes the second part of an id in lower case, all others in upper case. */
    @Test
    void idIsFirstSearchedExactlyAsTyped() {
        String ofRust = "01AABBCCDDEEFF00010b3cd0e20000abcd";

        assertThat(MessageFinder.idSpellings(" " + ofRust + "\n"))
                .containsExactly(ofRust, "01AABBCCDDEEFF00010B3CD0E20000ABCD");
        assertThat(MessageFinder.idSpellings("01AABBCCDDEEFF00010B3CD0E20000ABCD"))
                .hasSize(1);
        assertThat(MessageFinder.idSpellings("order-7")).containsExactly("order-7");
    }

    /** Outcomes are also missing if the user has no permission on the consumer group that read the message. */
    @Test
    void messageWithoutDeliveryOutcomesIsNotShownAsUnread() {
        DisplayMessage found = DisplayMessage.of(
                FoundMessage.newBuilder().setTopic("orders").setOffset(7).build(), "g1");

        assertThat(new MessageWithOutcomes(found, Optional.of(List.of())).outcomeSummary())
                .isEqualTo("not read by any consumer group that you may describe");
    }
}
