package io.argosy.broker.leader.retention;

import io.argosy.broker.state.topic.TopicView;
import java.util.List;

/** The consumer groups that read a topic in other broker groups, but have no progress in this one (ADR 116). It must not block. */
@FunctionalInterface
public interface PeerReaders {

    PeerReaders NONE = topic -> Readers.NONE;

    /** The need of such consumer groups. The codes are stored, and ascend with the need. */
    enum Need {
        NOTHING(0),
        /** All have expired, so the deleted messages are only counted. */
        LOSS_COUNT(1),
        /** All stored messages are unread. */
        MESSAGES(2);

        private final long code;

        Need(long code) {
            this.code = code;
        }

        public long code() {
            return code;
        }

        public static Need ofCode(long code) {
            if (code >= MESSAGES.code) {
                return MESSAGES;
            }
            return code == LOSS_COUNT.code ? LOSS_COUNT : NOTHING;
        }
    }

    /** @param names those that need the messages, sorted. Some can be missing while a peer has not reported in this term */
    record Readers(Need need, List<String> names) {
        public static final Readers NONE = new Readers(Need.NOTHING, List.of());
    }

    Readers of(TopicView topic);
}
