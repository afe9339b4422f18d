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
 * Combines concurrent sends into shared log entries, because the entry is the main cost of a single message. A send to
 * an idle lane is proposed immediately. Sends that arrive while the lane has an entry in flight accumulate until that
 * entry completes or they fill an entry. Thread-safe.
 *
 * <p>{@link Steps} proposes the entries of a lane in order, on whichever thread is available. The class uses a lock
 * instead of an owner thread, so that a lone send does not pay for a thread hand-off.
 */
final class SharedEntries {

    private static final Logger log = LoggerFactory.getLogger(SharedEntries.class);

    /** The size limit of a shared entry. A single request may exceed it. */
    static final int ENTRY_BYTES = 256 << 10;

    /**
     * The limit of accumulated bytes in all lanes. Above it, sends are proposed immediately, and the log's own limits
     * reject the excess.
     */
    static final int GATHERED_BYTES_MAX = 8 << 20;

    /** The estimated heap overhead of an accumulated message. It also bounds the number of messages in an entry. */
    private static final int OVERHEAD_BYTES = 512;

    /**
     * The maximum wait in a lane, after which a send is returned to its router. The send may have been retried at
     * another leader meanwhile, and message IDs are deduplicated for only a minute.
     */
    static final long WAIT_MILLIS_MAX = 10_000;

    /**
     * The key of a lane. Sends with the same key are stored in arrival order.
     *
     * @param client the client key of the connection
     * @param waitsFor equal for pending messages that can share an entry, and for all messages with immediate delivery
     */
    record Way(String client, int topicId, int queueId, long waitsFor) {}

    /**
     * The producer identity, which a log entry stores once for all its messages.
     *
     * @param name the scope within which messages are deduplicated
     * @param user the producer's user; empty if it is unknown
     */
    record Producer(String name, String user) {}

    /**
     * The messages of one request that are stored together. They are already validated, so they fail only if the whole
     * entry fails.
     *
     * @param listener receives the entry's outcome and the index of the first message in the entry; called as in
     *     {@link Proposals#propose}
     */
    record Share(List<SentMessage> messages, int messageBytes, ObjIntConsumer<Outcome<PublishOutcome>> listener) {

        private int weight() {
            return messageBytes + messages.size() * OVERHEAD_BYTES;
        }
    }

    private final Proposals proposals;
    private final InstantSource clock;

    // This object's lock guards the following fields and all lane state.
    /** The lanes that have waiting sends or an entry in flight. */
    private final Map<Way, Lane> lanes = new HashMap<>();

    private long gatheredBytes;

    SharedEntries(Proposals proposals, InstantSource clock) {
        this.proposals = proposals;
        this.clock = clock;
    }

    /**
     * Adds the messages to their lane, and proposes them unless they can wait for more. The caller must not hold a
     * lock.
     */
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
        /** The entries that are not proposed yet. Only the last one accepts more messages. */
        private final Deque<Gathered> waiting = new ArrayDeque<>(2);

        private int underWay;

        /**
         * Whether an entry was lost with the leadership. The waiting sends then fail too, so that they are not stored
         * before the retry of the lost entry.
         */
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

    /** The sends that will form one log entry. Not modified after removal from the lane. */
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

        /** Notifies each send of the outcome. An exception in one listener does not affect the others. */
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
