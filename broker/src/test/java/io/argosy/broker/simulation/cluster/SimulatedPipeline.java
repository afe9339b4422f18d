package io.argosy.broker.simulation.cluster;

import io.argosy.broker.api.PartitionName;
import io.argosy.broker.simulation.cluster.TransactionChecker.Transaction;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.transaction.TransactionOutcome.Status;
import io.argosy.broker.state.transaction.TransactionalProducer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * One instance of an exactly-once application. It joins its consumer group, reads stable offsets, and runs transactions until it gets
 * a fatal error. An instance that has a successor keeps running as a zombie.
 */
final class SimulatedPipeline {
    final String group;
    final SimulatedProducer producer;
    boolean stopped;
    long pausedUntilMillis;

    /** When the last transaction began that has committed records and offsets in all broker groups. */
    long lastFullCommitMillis;

    private final TransactionSimulation simulation;
    private final SimulatedCluster world;
    private final Random random;
    private final SimulatedConsumer consumer;
    private final Map<PartitionName, Long> positions = new LinkedHashMap<>();
    private final long startMillis;
    private final boolean startedWithOneCoordinator;

    /** Whether the instance stays with a coordinator that is paused or isolated, as with a long request timeout. */
    private final boolean patient;

    /** The broker groups at the start of the instance, which it keeps using after a take-over. */
    private final Map<String, UUID> uuidsByName = new HashMap<>();

    private String coordinator = "";
    private long lastInitMillis;
    private long beginMillis;

    SimulatedPipeline(TransactionSimulation simulation, String group) {
        this.simulation = simulation;
        this.group = group;
        world = simulation.world;
        random = world.random;
        // With another transactional ID, only the consumer group fences the predecessor (KIP-447).
        producer = new SimulatedProducer(
                world, group + (random.nextInt(4) == 0 ? "-other" : "-main"), random.nextBoolean());
        producer.requiresStable = simulation.planted != TransactionSimulation.Break.UNSTABLE_IGNORED;
        consumer = new SimulatedConsumer(group, world.pick(world.running));
        startMillis = world.millis();
        patient = random.nextBoolean();
        world.leaders.forEach((name, leader) -> uuidsByName.put(name, leader.uuid));
        startedWithOneCoordinator = simulation.hasOneCoordinator();
        TransactionSimulation.NAMES.forEach(topic -> positions.put(new PartitionName(topic, 0), 0L));
    }

    void start() {
        init(this::join);
    }

    private void init(Runnable next) {
        repeat(
                toCoordinator(leader -> {
                    lastInitMillis = world.millis();
                    return producer.init(leader);
                }),
                next);
    }

    private void join() {
        repeat(
                toCoordinator(leader -> producer.<Status>request(
                        reply -> {
                            consumer.coordinator = leader;
                            consumer.forgetMembership();
                            var _ = consumer.joinAndSync()
                                    .whenComplete((result, failure) ->
                                            reply.complete(failure == null ? Status.DONE : Status.PENDING));
                        },
                        status -> status)),
                () -> repeat(toCoordinator(leader -> producer.lookUpStable(leader, group, positions)), this::begin));
    }

    private void begin() {
        if (simulation.isCalm() && lastFullCommitMillis >= simulation.calmMillis) {
            return;
        }
        beginMillis = world.millis();
        Transaction transaction = simulation.checker.begin(producer.claim);
        List<String> topics = simulation.isCalm()
                ? TransactionSimulation.NAMES
                : Stream.generate(() -> world.pick(TransactionSimulation.NAMES))
                        .limit(1 + random.nextInt(4))
                        .toList();
        Runnable send = () -> send(transaction, topics);
        if (producer.newProtocol) {
            send.run();
        } else {
            repeat(toCoordinator(leader -> respondingEarly(leader, producer.begin(leader))), send);
        }
    }

    private void send(Transaction transaction, List<String> topics) {
        if (topics.isEmpty()) {
            stage(transaction);
            return;
        }
        int number = simulation.checker.addPart(transaction, topics.get(0));
        repeatOrAbort(
                () -> reach(topics.get(0)).map(leader -> producer.send(leader, number)),
                () -> send(transaction, topics.subList(1, topics.size())));
    }

    private void stage(Transaction transaction) {
        Map<PartitionName, CommittedOffset> offsets = new LinkedHashMap<>();
        positions.forEach((partition, position) -> {
            if (simulation.isCalm() || random.nextInt(3) == 0) {
                offsets.put(
                        partition,
                        new CommittedOffset(
                                position + 1,
                                Integer.toString(simulation.checker.addPart(transaction, partition.topic()))));
            }
        });
        if (offsets.isEmpty()) {
            end(transaction, offsets);
        } else {
            repeatOrAbort(
                    toCoordinator(leader -> producer.stage(leader, consumer.membership, offsets)),
                    () -> end(transaction, offsets));
        }
    }

    private void end(Transaction transaction, Map<PartitionName, CommittedOffset> offsets) {
        boolean commits = simulation.isCalm() || random.nextInt(4) > 0;
        transaction.commitRequested = commits;
        if (commits) {
            simulation.beforeCommit();
        }
        repeat(toCoordinator(leader -> respondingEarly(leader, producer.end(leader, commits))), () -> {
            transaction.acknowledged = commits;
            if (commits) {
                offsets.forEach((partition, offset) -> positions.put(partition, offset.offset()));
                lastFullCommitMillis = beginMillis >= simulation.calmMillis ? beginMillis : 0;
            }
            begin();
        });
    }

    private CompletableFuture<Status> respondingEarly(SimulatedLeader leader, CompletableFuture<Status> response) {
        return simulation.planted == TransactionSimulation.Break.EARLY_RESPONSE
                        && !producer.newProtocol
                        && leader.table()
                                .distributed()
                                .findEnding(producer.claim.transactionalId())
                                .filter(ending -> ending.claim().equals(producer.claim)
                                        && ending.state() != TransactionalProducer.State.FORCE_ABORTED)
                                .isPresent()
                ? CompletableFuture.completedFuture(Status.DONE)
                : response;
    }

    /** An old client raises its epoch after it has given up a request. */
    private void abort(Runnable next) {
        repeat(toCoordinator(leader -> producer.end(leader, false)), producer.newProtocol ? next : () -> init(next));
    }

    private interface Request {
        /** Returns empty if the broker group is down. */
        Optional<CompletableFuture<Status>> send();
    }

    private Request toCoordinator(Function<SimulatedLeader, CompletableFuture<Status>> request) {
        return () -> {
            if (coordinator.isEmpty()) {
                coordinator = reach(world.pick(TransactionSimulation.NAMES))
                        .flatMap(leader -> leader.cluster.stored().coordinator())
                        .map(listing -> listing.name())
                        .orElse("");
            }
            SimulatedLeader leader = world.leaders.get(coordinator);
            List<Runnable> waiting = world.paused.get(leader);
            if (patient && leader != null && waiting != null) {
                var resumed = new CompletableFuture<Boolean>();
                waiting.add(() -> resumed.complete(world.running.contains(leader)));
                return Optional.of(resumed.thenCompose(isRunning ->
                        isRunning ? request.apply(leader) : CompletableFuture.completedFuture(Status.PENDING)));
            }
            return reach(coordinator).map(request);
        };
    }

    private Optional<SimulatedLeader> reach(String name) {
        UUID uuid = uuidsByName.get(name);
        return uuid == null ? world.reach(name) : world.reach(name, uuid);
    }

    private void repeat(Request request, Runnable next) {
        attempt(request, next, () -> repeat(request, next));
    }

    private void repeatOrAbort(Request request, Runnable next) {
        attempt(request, next, () -> {
            if (random.nextInt(8) == 0) {
                abort(this::begin);
            } else {
                repeatOrAbort(request, next);
            }
        });
    }

    private void attempt(Request request, Runnable next, Runnable retry) {
        world.after((int) Math.max(random.nextInt(150), pausedUntilMillis - world.millis()), () -> {
            if (stopped) {
                return;
            }
            producer.lostResponsePercent = world.delayedPercent;
            var _ = request.send()
                    .orElseGet(() -> CompletableFuture.completedFuture(Status.PENDING))
                    .whenComplete((status, removal) -> world.after(0, () -> {
                        simulation.trace(() -> producer.claim + " gets " + (removal == null ? status : removal));
                        if (removal != null) {
                            abort(() -> stopped = true);
                        } else if (status == Status.DONE) {
                            next.run();
                        } else if (status == Status.PENDING) {
                            if (!patient || !world.isolated.contains(coordinator)) {
                                coordinator = "";
                            }
                            world.after(random.nextInt(600), retry);
                        } else {
                            onError(status);
                        }
                    }));
        });
    }

    private void onError(Status status) {
        boolean hasCause = switch (status) {
            case FORCE_ABORTED ->
                simulation.checker.hasRepeatedLoss
                        || world.millis() - beginMillis >= SimulatedProducer.TRANSACTION_TIMEOUT_MILLIS - 100;
            case FENCED -> simulation.pipelines.stream().anyMatch(this::mayBeFencedBy);
            default -> false;
        };
        simulation.checker.check(
                hasCause || simulation.mayHaveLostProducer(startedWithOneCoordinator ? startMillis : 0),
                "a fatal error without a cause",
                producer.claim + " " + status);
        if (status == Status.FORCE_ABORTED) {
            init(this::begin);
        } else {
            stopped = true;
        }
    }

    private boolean mayBeFencedBy(SimulatedPipeline other) {
        return !other.equals(this)
                && other.producer.claim.transactionalId().equals(producer.claim.transactionalId())
                && other.lastInitMillis + SimulatedProducer.REQUEST_TIMEOUT_MILLIS >= startMillis;
    }
}
