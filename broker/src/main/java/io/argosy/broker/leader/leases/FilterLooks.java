package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.leases.Scout.Sight;
import io.argosy.broker.state.filter.Filter;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.store.StoreClosedException;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.ResourceNames;
import java.util.Collection;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one subscription's {@link Scout} scans on the workers, and determines which filters the group's consumers use.
 * Runs on the event loop.
 */
final class FilterLooks implements Selection.Outside {

    private static final Logger log = LoggerFactory.getLogger(FilterLooks.class);

    private static final int ENOUGH = 1024;
    private static final long BYTES_MAX = 4 << 20;
    private static final long AUDIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);
    /**
     * The interval at which filters are evaluated again. No event reports a change, because a client may just stop
     * responding.
     */
    private static final long JUDGE_AGAIN_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Leases context;
    private final EventLoop loop;
    private final AbsentFilters absentFilters;
    private final String group;
    private final TopicView topic;
    private Optional<LiveTerm.Room> room = Optional.empty();
    /** The group's filters; empty while those of some live client are unknown. */
    private Optional<Selection.Audience> audience = Optional.empty();

    private Set<Filter> asked = Set.of();
    private long audienceUntilNanos;
    private boolean judgesAgain;

    FilterLooks(Leases context, String group, TopicView topic) {
        this.context = context;
        this.loop = context.loop();
        this.absentFilters = new AbsentFilters(context, group, topic.topicId());
        this.group = group;
        this.topic = topic;
        this.audienceUntilNanos = loop.nanoTime();
    }

    void attach(LiveTerm.Room to) {
        room = Optional.of(to);
    }

    @Override
    public void askedForAll() {
        absentFilters.askedForAll();
    }

    @Override
    public Optional<Selection.Audience> audience(Collection<Filter> askedNow) {
        if (group.startsWith(ResourceNames.REDRIVE_PREFIX)) {
            // Messages that one redrive's filter excludes must remain for the next redrive.
            return Optional.empty();
        }
        judgeAgainSoon();
        Set<Filter> newest = new HashSet<>(askedNow);
        if (loop.nanoTime() - audienceUntilNanos >= 0 || !newest.equals(asked)) {
            asked = newest;
            Optional<Set<Filter>> living = context.liveness().filters(group, topic.name());
            Set<Filter> present = new HashSet<>(living.orElse(Set.of()));
            present.addAll(asked);
            Set<Filter> absent = absentFilters.beside(present, living.isPresent());
            audience = living.map(known -> new Selection.Audience(present, absent));
            audienceUntilNanos = loop.nanoTime() + AUDIENCE_NANOS;
        }
        return audience;
    }

    /**
     * Schedules another evaluation. It repeats only while there is a backlog, because only then is {@link #audience}
     * called.
     */
    private void judgeAgainSoon() {
        if (!judgesAgain) {
            judgesAgain = true;
            loop.at(loop.nanoTime() + JUDGE_AGAIN_NANOS, () -> {
                judgesAgain = false;
                whileOpen(opened -> {
                    opened.subscription.judgeAgain();
                    opened.wake();
                });
            });
        }
    }

    @Override
    public void look(int queueId, Lookahead ahead, long limit) {
        long from = ahead.end();
        context.workers().execute(() -> {
            CompletableFuture<Sight> sight;
            try {
                sight = context.scout().look(topic.topicId(), queueId, ahead.filter, from, limit, ENOUGH, BYTES_MAX);
            } catch (StoreClosedException e) {
                return; // The replica is stopping, and the loop takes no more results.
            } catch (RuntimeException e) {
                sight = CompletableFuture.failedFuture(e);
            }
            CompletableFuture<Sight> unused = sight.whenComplete(
                    (found, failure) -> loop.execute(() -> looked(queueId, ahead, limit, found, failure)));
        });
    }

    @Override
    public void lookAtGroups(int queueId, long from, long limit) {
        context.workers().execute(() -> {
            try {
                Scout.GroupSight sight = context.scout().groups(topic.topicId(), queueId, from, limit);
                loop.execute(() -> whileOpen(opened -> {
                    opened.subscription.groupsSeen(queueId, sight.minOffset(), sight.first(), sight.hashes());
                    opened.wake();
                }));
            } catch (StoreClosedException e) {
                log.debug("message group lookup ended by shutdown topic={}", topic.name());
            } catch (RuntimeException e) {
                log.warn(
                        "message groups cannot be looked up now, trying again topic={} queueId={}",
                        topic.name(),
                        queueId,
                        e);
                loop.execute(() -> loop.at(
                        loop.nanoTime() + RETRY_NANOS, () -> whileOpen(opened -> lookAtGroups(queueId, from, limit))));
            }
        });
    }

    private void whileOpen(Consumer<LiveTerm.Room> action) {
        room.filter(opened -> !opened.closed()).ifPresent(action);
    }

    @Override
    public void dropped(int queueId, long offset) {
        log.warn(
                "skipping a delivered, unacknowledged message that no longer matches the filter of any"
                        + " consumer group={} topic={} queueId={} offset={}",
                group,
                topic.name(),
                queueId,
                offset);
    }

    @Override
    public void keptNoLonger(int queueId, long before) {
        log.warn(
                "no memory to keep messages for disconnected consumers; skipping them group={} topic={}"
                        + " queueId={} before={}",
                group,
                topic.name(),
                queueId,
                before);
    }

    private void looked(int queueId, Lookahead ahead, long limit, @Nullable Sight found, @Nullable Throwable failure) {
        LiveTerm.Room opened = room.orElseThrow();
        if (opened.closed()) {
            return;
        }
        if (found == null) {
            log.warn(
                    "messages cannot be read for a filter now, trying again group={} topic={} queueId={} offset={}",
                    group,
                    topic.name(),
                    queueId,
                    ahead.end(),
                    failure);
            loop.at(loop.nanoTime() + RETRY_NANOS, () -> whileOpen(still -> look(queueId, ahead, limit)));
            return;
        }
        opened.subscription.looked(
                queueId,
                ahead,
                found.end(),
                found.wanted().stream().map(StoredMessage::offset).toList());
        opened.wake();
    }
}
