package io.argosy.broker.leader.publish;

import io.argosy.broker.leader.core.Proposals;
import io.argosy.broker.leader.core.Proposals.Outcome;
import io.argosy.broker.leader.core.Steps;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.Hold;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.command.Until;
import io.argosy.broker.state.queue.PublishOutcome;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ObjIntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets calls share entries of the log, which is what a single message costs most. A call that is alone leaves at once.
 * Those that come while an entry of their lane is under way gather, and leave together when it has its outcome, or when
 * they fill an entry. Thread-safe.
 *
 * <p>For maintainers. Entries of a lane are proposed in {@link Steps}, which keeps their order whichever thread comes
 * by. A lock and not a thread that owns the lanes: a call that is alone would pay for the change of thread.
 */
final class SharedEntries {

    private static final Logger log = LoggerFactory.getLogger(SharedEntries.class);

    /** Of an entry that calls share. One call alone may bring more. */
    static final int ENTRY_BYTES = 256 << 10;

    /** Of all lanes. Beyond this nothing waits, and the log's own bounds refuse what is too much. */
    static final int GATHERED_BYTES_MAX = 8 << 20;

    /** What a message that waits here keeps in memory beside its bytes, roughly. Also bounds those of an entry. */
    private static final int OVERHEAD_BYTES = 512;

    /**
     * What has waited for longer goes back to its router. It may have been repeated at another leader meanwhile, and
     * its ids are remembered only for a minute.
     */
    static final long WAIT_MILLIS_MAX = 10_000;

    /**
     * Calls that are stored in the order in which they came.
     *
     * @param client as its connection is known
     * @param waitsFor equal for messages that may wait in one entry, or need not wait
     */
    record Way(String client, int topicId, int queueId, long waitsFor) {}

    /**
     * What an entry says once for all of its messages.
     *
     * @param name among whose messages repetitions are looked for
     * @param user empty if it is not known
     */
    record Producer(String name, String user) {}

    /**
     * Messages of one call that are stored together. They were checked: only what befalls a whole entry can fail them.
     *
     * @param listener hears what became of the entry, and where in it the first of the messages is; as for
     *     {@link Proposals#propose}
     */
    record Share(List<SentMessage> messages, int messageBytes, ObjIntConsumer<Outcome<PublishOutcome>> listener) {

        private int weight() {
            return messageBytes + messages.size() * OVERHEAD_BYTES;
        }
    }

    private final Proposals proposals;
    private final InstantSource clock;

    // Guarded by this, as is all of a lane.
    /** Only those in which something waits or is under way. */
    private final Map<Way, Lane> lanes = new HashMap<>();

    private long gatheredBytes;

    SharedEntries(Proposals proposals, InstantSource clock) {
        this.proposals = proposals;
        this.clock = clock;
    }

    /** The caller holds no lock. */
    void add(Way way, Producer producer, Share share, long nowMillis) {
        Lane lane;
        synchronized (this) {
            lane = lanes.computeIfAbsent(way, Lane::new);
            Gathered last = lane.waiting.peekLast();
            if (last == null || !last.producer.equals(producer) || last.weight + share.weight() > ENTRY_BYTES) {
                last = new Gathered(producer, nowMillis);
                lane.waiting.add(last);
            }
            last.shares.add(share);
            last.weight += share.weight();
            gatheredBytes += share.weight();
        }
        lane.steps.take();
    }

    private final class Lane {

        private final Way way;
        private final Steps steps = new Steps(SharedEntries.this, this::nextStep);
        /** Only the last one takes more. */
        private final Deque<Gathered> waiting = new ArrayDeque<>(2);

        private int underWay;

        /** An entry was lost with the leadership: what waits must not be stored before its repetition. */
        private boolean interrupted;

        Lane(Way way) {
            this.way = way;
        }

        private Optional<Runnable> nextStep() {
            Gathered first = waiting.peek();
            if (first == null) {
                if (underWay == 0) {
                    lanes.remove(way, this);
                }
                return Optional.empty();
            }
            boolean takesMore = waiting.size() == 1 && first.weight < ENTRY_BYTES && gatheredBytes < GATHERED_BYTES_MAX;
            if (underWay > 0 && takesMore && !interrupted) {
                return Optional.empty();
            }
            waiting.remove();
            gatheredBytes -= first.weight;
            long nowMillis = clock.millis();
            interrupted |= nowMillis - first.sinceMillis > WAIT_MILLIS_MAX;
            if (interrupted) {
                interrupted = !waiting.isEmpty();
                return Optional.of(() -> first.tell(new Outcome.NotLeader<>(Optional.empty())));
            }
            underWay++;
            return Optional.of(() -> proposals.propose(
                    first.command(way, nowMillis), PublishOutcome.class, outcome -> decided(first, outcome)));
        }

        private void decided(Gathered entry, Outcome<PublishOutcome> outcome) {
            synchronized (SharedEntries.this) {
                underWay--;
                interrupted |= !waiting.isEmpty()
                        && (outcome instanceof Outcome.NotLeader || outcome instanceof Outcome.Unknown);
            }
            entry.tell(outcome);
            steps.take();
        }
    }

    /** What becomes one entry. Does not change once it has left its lane. */
    private static final class Gathered {

        private final Producer producer;
        private final long sinceMillis;
        private final List<Share> shares = new ArrayList<>(1);
        private int weight;

        Gathered(Producer producer, long sinceMillis) {
            this.producer = producer;
            this.sinceMillis = sinceMillis;
        }

        Command command(Way way, long nowMillis) {
            int count = 0;
            int bytes = 0;
            for (Share share : shares) {
                count += share.messages.size();
                bytes += share.messageBytes;
            }
            PublishBatch.Builder batch = new PublishBatch.Builder(
                    way.topicId, way.queueId, nowMillis, ClientHash.of(producer.name), count, bytes);
            List<Until> untils = new ArrayList<>(0);
            for (Share share : shares) {
                for (SentMessage message : share.messages) {
                    batch.add(message.bytes, message.position, message.length, message.tagHash);
                    message.until.ifPresent(untils::add);
                }
            }
            return untils.isEmpty() ? batch.build() : new Hold(nowMillis, untils, batch.build(), producer.user);
        }

        /** What befalls the answer to one call must not leave the others without theirs. */
        void tell(Outcome<PublishOutcome> outcome) {
            int first = 0;
            for (Share share : shares) {
                try {
                    share.listener.accept(outcome, first);
                } catch (RuntimeException e) {
                    log.error("cannot respond to a send producer={}", producer.name, e);
                }
                first += share.messages.size();
            }
        }
    }
}
