package io.argosy.broker.log.search;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.Hold;
import io.argosy.broker.state.command.HoldCompact;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishMulti;
import io.argosy.broker.state.command.Release;
import io.argosy.broker.state.command.ReleaseCompact;
import io.argosy.broker.state.command.Until;
import io.argosy.broker.state.message.Expansion;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.broker.state.topic.Topics;
import io.argosy.raft.Entry;
import io.argosy.raft.EntryType;
import io.argosy.wire.batch.CompactBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/**
 * Extracts the messages that match a search from a log entry.
 *
 * @param topics resolves topic names, which compact batches do not store
 */
record EntryMessages(Topics topics) {

    /**
     * Passes the entry's matching messages to {@code found}, in order. It does not check whether they were actually
     * enqueued.
     */
    void find(Entry entry, Wanted wanted, Consumer<Appearance> found) {
        if (entry.type() != EntryType.COMMAND) {
            return;
        }
        ByteBuffer payload = entry.payload();
        switch (Command.kindOf(payload)) {
            case PUBLISH ->
                single(entry, PublishBatch.of(payload), Optional.empty(), none -> Optional.empty(), wanted, found);
            case PUBLISH_COMPACT ->
                compact(entry, CompactBatch.of(payload), 0, Optional::empty, none -> Optional.empty(), wanted, found);
            case PUBLISH_MULTI -> {
                int firstOrdinal = 0;
                for (CompactBatch batch : PublishMulti.decode(payload).batches()) {
                    compact(entry, batch, firstOrdinal, Optional::empty, none -> Optional.empty(), wanted, found);
                    firstOrdinal += batch.count();
                }
            }
            case HOLD_COMPACT -> {
                HoldCompact hold = HoldCompact.decode(payload);
                compact(
                        entry,
                        hold.batch(),
                        0,
                        Optional::empty,
                        ordinal -> Optional.of(hold.until(ordinal)),
                        wanted,
                        found);
            }
            case RELEASE_COMPACT -> {
                ReleaseCompact release = ReleaseCompact.decode(payload);
                compact(
                        entry,
                        release.batch(),
                        0,
                        () -> Optional.of(release.cause()),
                        none -> Optional.empty(),
                        wanted,
                        found);
            }
            case HOLD -> {
                Hold hold = Hold.decode(payload);
                single(
                        entry,
                        hold.messages(),
                        Optional.empty(),
                        ordinal -> Optional.of(hold.untils().get(ordinal)),
                        wanted,
                        found);
            }
            case RELEASE -> {
                Release release = Release.decode(payload);
                single(
                        entry,
                        release.messages(),
                        Optional.of(release.cause()),
                        none -> Optional.empty(),
                        wanted,
                        found);
            }
            default -> {
                // Other commands contain no messages.
            }
        }
    }

    private static void single(
            Entry entry,
            PublishBatch batch,
            Optional<Release.Cause> cause,
            IntFunction<Optional<Until>> until,
            Wanted wanted,
            Consumer<Appearance> found) {
        List<Release.Place> places = cause.filter(Release.Together.class::isInstance)
                .map(together -> ((Release.Together) together).places())
                .orElseGet(() -> List.of(new Release.Place(batch.topicId(), batch.queueId(), batch.count())));
        ByteBuffer bytes = batch.encode();
        int position = batch.messagesPosition();
        int ordinal = 0;
        for (Release.Place place : places) {
            for (int left = place.count(); left > 0; left--) {
                int length = batch.messageLength(ordinal);
                if (wanted.is(bytes, position, length, place.topicId())) {
                    ByteBuffer own = ByteBuffer.allocate(length)
                            .put(bytes.slice(position, length))
                            .flip();
                    found.accept(new Appearance(
                            entry.index(),
                            entry.term(),
                            ordinal,
                            batch.timestampMillis(),
                            place.topicId(),
                            place.queueId(),
                            until.apply(ordinal),
                            cause,
                            own));
                }
                position += length;
                ordinal++;
            }
        }
    }

    /**
     * Finds the matches in a compact batch. Finds none if the topic is deleted or the bodies cannot be decompressed.
     *
     * @param firstOrdinal the ordinal of the batch's first message within the entry
     */
    private void compact(
            Entry entry,
            CompactBatch batch,
            int firstOrdinal,
            Supplier<Optional<Release.Cause>> cause,
            IntFunction<Optional<Until>> until,
            Wanted wanted,
            Consumer<Appearance> found) {
        List<Integer> ordinals = new ArrayList<>();
        wanted.in(batch, ordinals::add);
        if (ordinals.isEmpty()) {
            return;
        }
        Optional<Expansion> expansion = topics.topic(batch.topicId())
                .map(TopicView::name)
                .flatMap(name -> batch.openBodies().map(bodies -> new Expansion(batch, bodies, name)));
        Optional<Release.Cause> why = cause.get();
        expansion.ifPresent(open -> ordinals.forEach(ordinal -> found.accept(new Appearance(
                entry.index(),
                entry.term(),
                firstOrdinal + ordinal,
                Command.timestampMillisOf(entry.payload()),
                batch.topicId(),
                batch.queueId(),
                until.apply(ordinal),
                why,
                open.message(ordinal)))));
    }
}
