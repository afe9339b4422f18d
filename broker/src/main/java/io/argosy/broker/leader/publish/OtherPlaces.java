package io.argosy.broker.leader.publish;

import io.argosy.wire.route.RouteSource.Place;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** What the leader must know of the other broker groups before it creates a topic for its first message. */
@FunctionalInterface
public interface OtherPlaces {

    /** Of a group that is alone. */
    OtherPlaces NONE = (topic, listener) -> listener.accept(Optional.empty());

    /**
     * Asks why the topic must not be created here: it lives in another group, or that one creates new topics.
     *
     * @param listener told the reason, for the client, or nothing; called once, at once or on another thread
     */
    void whyNotHere(String topic, Consumer<Optional<String>> listener);

    /** Consumer groups that begin at the end, and read the topic in a group that died and lost its routes. */
    default List<String> formerReaders(String topic) {
        return List.of();
    }

    /** Where else the topic lies, as far as is known now. */
    default List<Place> places(String topic) {
        return List.of();
    }
}
