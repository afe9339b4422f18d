package io.argosy.broker.log.search;

import io.argosy.broker.log.search.Life.Event;
import io.argosy.broker.log.search.Life.Fate;
import io.argosy.broker.log.search.Life.Place;
import io.argosy.broker.log.search.Life.State;
import io.argosy.broker.log.search.Life.What;
import io.argosy.broker.log.search.LifeStory.Reader;
import io.argosy.broker.state.command.KeptFilter;
import io.argosy.broker.state.filter.Filter;
import io.argosy.broker.state.filter.IllegalFilterException;
import io.argosy.broker.state.group.AppliedProgress;
import io.argosy.broker.state.group.GroupViews.Unread;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.broker.state.group.QueueRef;
import io.argosy.broker.state.message.MessageScan;
import io.argosy.server.session.ClientKey;
import io.argosy.wire.name.ResourceNames;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;

/** Builds the history of one message: its events in the log, and its current state in each consumer group. */
public record Explaining(
        MessageSearch messages,
        AppliedProgress progress,
        BiFunction<String, String, Set<Filter>> wanted,
        BiPredicate<String, Integer> isLastAttempt,
        InstantSource clock) {

    /**
     * Returns the history of the message with the given ID.
     *
     * @param group the only consumer group to include, or empty for all groups
     */
    public Life life(String id, String group) {
        LifeStory story = new LifeStory(messages);
        story.tell(id);
        List<Event> events = story.events().stream()
                .filter(event -> group.isEmpty()
                        || event.group().isEmpty()
                        || event.group().equals(group))
                .filter(event -> event.group().isEmpty() || story.isFor(event.group(), event.place()))
                .toList();
        List<Fate> fates = new ArrayList<>();
        for (Place place : story.places()) {
            Set<String> groups = new HashSet<>();
            progress.unread(place.topicId()).stream()
                    .map(Unread::group)
                    .filter(name ->
                            !name.startsWith(ResourceNames.REDRIVE_PREFIX) && (group.isEmpty() || name.equals(group)))
                    .filter(name -> story.isFor(name, place))
                    .forEach(groups::add);
            groups.forEach(
                    name -> fates.add(fate(name, place, events, story.message().orElseThrow())));
        }
        fates.sort(Comparator.comparing(Fate::group)
                .thenComparing(fate -> fate.place().topicId())
                .thenComparing(fate -> fate.place().offset()));
        return new Life(story.message(), withLastAttempts(events, fates), fates, story.isWhole(), story.readBytes());
    }

    /**
     * Marks the failures of last attempts. The log records them like any other failure, so only later events show that
     * no redelivery follows.
     */
    private static List<Event> withLastAttempts(List<Event> events, List<Fate> fates) {
        Set<Reader> givenUp = new HashSet<>();
        fates.stream().filter(Fate::last).forEach(fate -> givenUp.add(new Reader(fate.group(), fate.place())));
        List<Event> told = new ArrayList<>(events);
        for (int i = told.size() - 1; i >= 0; i--) {
            Event event = told.get(i);
            Reader reader = new Reader(event.group(), event.place());
            if (event.what() == What.DEAD_LETTER) {
                givenUp.add(reader);
            } else if (givenUp.remove(reader) && event.what() == What.RETURNED) {
                told.set(i, event.asLast());
            }
        }
        return told;
    }

    private Fate fate(String group, Place place, List<Event> events, ByteBuffer message) {
        Optional<QueueProgress> known = progress.copyOf(new QueueRef(group, place.topicId(), place.queueId()));
        // Ignore a lease whose delivery never reached a consumer.
        Optional<Lease> lease =
                known.flatMap(queue -> queue.lease(place.offset())).filter(Lease::wasHeard);
        List<String> unwanted = unwantedBy(group, place, message);
        if (lease.isPresent() && !lease.get().isSkipped()) {
            Lease last = lease.get();
            boolean works = last.isInWork(clock.millis());
            // A message in a dead-letter queue stays there when it fails, so it has no last attempt.
            boolean givenUp = !works
                    && !last.isStale()
                    && isLastAttempt.test(group, last.attempt())
                    && !ResourceNames.isDeadLetters(messages.stored().topics().nameOf(place.topicId()));
            return new Fate(
                    group,
                    place,
                    works ? State.IN_WORK : State.COMES_AGAIN,
                    last.attempt(),
                    ClientKey.clientId(last.clientId()),
                    givenUp ? 0 : last.visibleAtMillis(),
                    List.of(),
                    givenUp);
        }
        if (known.filter(queue -> isOver(queue, place.offset())).isEmpty()) {
            return plain(group, place, unwanted.isEmpty() ? State.UNREAD : State.UNWANTED, unwanted);
        }
        List<What> steps = events.stream()
                .filter(event -> event.group().equals(group) && event.place().equals(place))
                .map(Event::what)
                .toList();
        // An offset reset invalidates everything that the group did with the message before.
        steps = steps.subList(steps.lastIndexOf(What.WENT_BACK) + 1, steps.size());
        State state = State.DONE;
        if (steps.contains(What.DEAD_LETTER)) {
            state = State.DEAD_LETTER;
        } else if (!steps.contains(What.ACKNOWLEDGED) && !unwanted.isEmpty()) {
            state = State.UNWANTED;
        } else if (steps.contains(What.PASSED_OVER) && !steps.contains(What.ACKNOWLEDGED)) {
            state = State.PASSED_OVER;
        }
        return plain(group, place, state, state == State.UNWANTED ? unwanted : List.of());
    }

    private static Fate plain(String group, Place place, State state, List<String> filters) {
        return new Fate(group, place, state, 0, "", 0, filters, false);
    }

    /** Returns whether the offset was acknowledged, skipped or committed by a pull consumer. */
    private static boolean isOver(QueueProgress queue, long offset) {
        return queue.isAcked(offset)
                || queue.lease(offset).filter(Lease::isSkipped).isPresent()
                || (queue.followsCommits() && queue.pullOffset().orElse(0) > offset);
    }

    /**
     * Returns the group's filters if none of them matches the message. Returns an empty list if one matches or none is
     * known.
     */
    private List<String> unwantedBy(String group, Place place, ByteBuffer message) {
        Set<Filter> filters =
                new HashSet<>(wanted.apply(group, messages.stored().topics().nameOf(place.topicId())));
        progress.keptFilters(group, place.topicId()).forEach(kept -> parse(kept).ifPresent(filters::add));
        MessageScan scan = new MessageScan();
        if (!scan.scan(message) || filters.stream().anyMatch(filter -> filter.matches(scan))) {
            return List.of();
        }
        return filters.stream().map(Filter::expression).sorted().toList();
    }

    private static Optional<Filter> parse(KeptFilter kept) {
        try {
            return Optional.of(kept.sql() ? Filter.ofSql(kept.expression()) : Filter.ofTags(kept.expression()));
        } catch (IllegalFilterException e) {
            return Optional.empty();
        }
    }
}
