package io.argosy.broker.leader.upgrade;

import io.argosy.broker.leader.core.Proposals;
import io.argosy.broker.state.command.RaiseLevel;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.raft.Member;
import io.argosy.raft.Membership;
import io.argosy.raft.OperatorResult;
import io.argosy.raft.RaftNode;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises the feature level, at the leader: to the highest one that all members, learners too, have named for ten
 * minutes without a gap. A majority is not enough: the others would stop at the first entry that they don't know. A
 * replica that does not answer holds it up, until it answers or is removed from the group. A new leader begins the ten
 * minutes again.
 *
 * <p>{@link #check} belongs to one thread; the rest may be called from any.
 */
public final class LevelRise {

    /** Time to see that the new program does well, and to go back to the old one if not. */
    static final Duration STEADY = Duration.ofMinutes(10);

    private static final Duration ASK_INTERVAL = Duration.ofSeconds(10);

    /** In a new group, whose replicas have just started: its first clients may need the level. */
    private static final Duration FIRST_INTERVAL = Duration.ofMillis(500);

    private static final Duration ANSWER_MAX = Duration.ofSeconds(15);

    private static final Logger log = LoggerFactory.getLogger(LevelRise.class);

    private final RaftNode raft;
    private final Proposals proposals;
    private final FeatureLevel level;
    private final LevelHold hold;
    private final BooleanSupplier inUse;
    private final InstantSource clock;
    private final LongSupplier nanoClock;

    private final Queue<CompletableFuture<Outcome>> wishes = new ConcurrentLinkedQueue<>();
    /** Replicas on their way into the group that may know less than this one. */
    private final AtomicInteger strangers = new AtomicInteger();
    /** Proposed and not yet decided; the level in force counts from here on for newcomers. */
    private volatile int proposed;

    private volatile Optional<Duration> risesIn = Optional.empty();

    // The thread of check.
    private Optional<Round> round = Optional.empty();
    private long askedNanos;
    private Optional<Members> counted = Optional.empty();
    /** Since when all members have named the level. */
    private final Map<Integer, Long> steadySinceNanos = new TreeMap<>();

    /** What an operator's wish for the next level came to. */
    public sealed interface Outcome {

        record Raised(int level) implements Outcome {}

        /** Nothing to do: this program knows nothing newer. */
        record Newest(int level) implements Outcome {}

        /** @param why names the replicas that hold it up, and the way out */
        record Refused(String why) implements Outcome {}

        record NotLeader(Optional<ReplicaId> leader) implements Outcome {}
    }

    /** The members that were asked, and the term. */
    private record Members(long term, Membership membership) {}

    /** @param lastIndex of the log when it began */
    private record Round(long lastIndex, long begunNanos, Map<ReplicaId, CompletableFuture<Integer>> answers) {

        boolean over(long nowNanos) {
            return nowNanos - begunNanos >= ANSWER_MAX.toNanos()
                    || answers.values().stream().allMatch(CompletableFuture::isDone);
        }

        OptionalInt of(ReplicaId member) {
            CompletableFuture<Integer> answer = answers.get(member);
            return answer != null && answer.isDone() && !answer.isCompletedExceptionally()
                    ? OptionalInt.of(answer.join())
                    : OptionalInt.empty();
        }

        /** The highest level that all replicas know; 0 if one did not answer. */
        int common() {
            return answers.keySet().stream()
                    .mapToInt(member -> of(member).orElse(0))
                    .min()
                    .orElse(0);
        }
    }

    /** @param inUse whether there is anything that an older program could still be wanted for */
    public LevelRise(
            RaftNode raft,
            Proposals proposals,
            FeatureLevel level,
            LevelHold hold,
            BooleanSupplier inUse,
            InstantSource clock,
            LongSupplier nanoClock) {
        this.raft = raft;
        this.proposals = proposals;
        this.level = level;
        this.hold = hold;
        this.inUse = inUse;
        this.clock = clock;
        this.nanoClock = nanoClock;
        this.askedNanos = nanoClock.getAsLong() - ASK_INTERVAL.toNanos();
    }

    /** How long it takes until the level rises, if all goes on as it is; empty if nothing is on its way. */
    public Optional<Duration> risesIn() {
        return risesIn;
    }

    /** Raises the level now, if all members know a higher one. Answered within some {@link #check}s. */
    public CompletableFuture<Outcome> raiseNow() {
        CompletableFuture<Outcome> wish = new CompletableFuture<>();
        wishes.add(wish);
        return wish;
    }

    /**
     * Adds a replica to the group, unless the group is beyond what it knows; the level does not rise meanwhile.
     *
     * @param known what the newcomer says it knows
     * @return empty if it knows too little
     */
    public Optional<CompletableFuture<OperatorResult>> admit(
            int known, Supplier<CompletableFuture<OperatorResult>> add) {
        strangers.incrementAndGet();
        if (known < Math.max(level.inForce(), proposed)) {
            strangers.decrementAndGet();
            return Optional.empty();
        }
        return Optional.of(add.get().whenComplete((result, failure) -> strangers.decrementAndGet()));
    }

    /**
     * Does what is due; often.
     *
     * @param ask asks another member which level it knows
     */
    public void check(Function<ReplicaId, CompletableFuture<Integer>> ask) {
        RaftStatus status = raft.status();
        Optional<Members> members = status.leading()
                ? status.membership().map(membership -> new Members(status.term(), membership))
                : Optional.empty();
        if (!members.equals(counted)) {
            counted = members;
            steadySinceNanos.clear();
            round = Optional.empty();
            risesIn = Optional.empty();
        }
        if (members.isEmpty()) {
            answerWishes(new Outcome.NotLeader(status.leader()));
            return;
        }
        if (level.inForce() >= Feature.LEVEL_KNOWN) {
            risesIn = Optional.empty();
            answerWishes(new Outcome.Newest(level.inForce()));
            return;
        }
        long now = nanoClock.getAsLong();
        if (round.isEmpty()
                && (!wishes.isEmpty() || now - askedNanos >= interval().toNanos())) {
            askedNanos = now;
            round = Optional.of(begin(members.get(), status, now, ask));
        }
        if (round.isPresent() && round.get().over(now)) {
            Round over = round.get();
            round = Optional.empty();
            if (proposed <= level.inForce()) {
                count(over, status, now);
            }
        }
    }

    private Duration interval() {
        return inUse.getAsBoolean() ? ASK_INTERVAL : FIRST_INTERVAL;
    }

    private Round begin(
            Members members, RaftStatus status, long now, Function<ReplicaId, CompletableFuture<Integer>> ask) {
        Map<ReplicaId, CompletableFuture<Integer>> answers = new TreeMap<>();
        for (Member member : members.membership().members()) {
            answers.put(
                    member.id(),
                    member.id().equals(status.self())
                            ? CompletableFuture.completedFuture(hold.level())
                            : ask.apply(member.id()));
        }
        return new Round(status.lastIndex(), now, answers);
    }

    private void count(Round over, RaftStatus status, long now) {
        int common = over.common();
        OptionalInt next = OptionalInt.empty();
        boolean atOnce = !wishes.isEmpty() || !inUse.getAsBoolean();
        risesIn = Optional.empty();
        for (int higher = level.inForce() + 1; higher <= Feature.LEVEL_KNOWN; higher++) {
            if (higher > common) {
                steadySinceNanos.remove(higher);
                continue;
            }
            steadySinceNanos.putIfAbsent(higher, over.begunNanos());
            long leftNanos = STEADY.toNanos() - (now - steadySinceNanos.getOrDefault(higher, now));
            if (atOnce || leftNanos <= 0) {
                next = OptionalInt.of(higher);
            } else if (risesIn.isEmpty()) {
                risesIn = Optional.of(Duration.ofNanos(leftNanos));
            }
        }
        // What the membership was made of when all were asked must be committed: else there may be another one.
        if (next.isPresent() && status.commitIndex() >= over.lastIndex()) {
            raise(next.getAsInt());
        } else if (next.isEmpty()) {
            answerWishes(new Outcome.Refused(heldUp(over)));
        }
    }

    private void raise(int next) {
        proposed = next;
        if (strangers.get() > 0) {
            proposed = 0; // the next look will do
            return;
        }
        proposals.propose(new RaiseLevel(clock.millis(), next), outcome -> {
            proposed = 0;
            if (outcome.isDone()) {
                log.info("feature level raised; older versions can no longer open this data level={}", next);
                answerWishes(new Outcome.Raised(next));
            } else {
                log.warn(
                        "the feature level was not raised, retrying at the next check level={} result={}",
                        next,
                        outcome);
            }
        });
    }

    private String heldUp(Round over) {
        List<String> reasons = new ArrayList<>();
        over.answers().forEach((member, answer) -> {
            OptionalInt known = over.of(member);
            if (known.isEmpty()) {
                reasons.add("replica " + member
                        + " does not respond: start it, or remove it from the group with 'argosy raft remove --replica "
                        + member + "'");
            } else if (known.getAsInt() <= level.inForce()) {
                reasons.add("replica " + member + " supports only level " + known.getAsInt()
                        + ": upgrade it or, if it is held at that level, release the hold with 'argosy raft features"
                        + " --hold " + Feature.LEVEL_KNOWN + "'");
            }
        });
        return "the group stays at feature level " + level.inForce() + "; " + String.join("; ", reasons);
    }

    private void answerWishes(Outcome outcome) {
        for (CompletableFuture<Outcome> wish = wishes.poll(); wish != null; wish = wishes.poll()) {
            wish.complete(outcome);
        }
    }
}
