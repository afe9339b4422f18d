package io.argosy.broker.protocol.registration;

import io.argosy.broker.state.command.Stage;
import io.argosy.broker.state.topic.Topics;
import io.argosy.broker.state.topic.Topics.Change;
import io.argosy.proto.v1.AutoCreate;
import io.argosy.proto.v1.FullState;
import io.argosy.proto.v1.GroupRetries;
import io.argosy.proto.v1.RegistrationUpdate;
import io.argosy.proto.v1.ReplicaAddress;
import io.argosy.proto.v1.SeparateNamespaces;
import io.argosy.server.config.HostPort;
import io.argosy.wire.auth.PeerProver;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps this replica registered with all name servers. */
public final class Registrar implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(Registrar.class);

    private static final int NEWS_MAX = 4096;
    private static final long LOOK_MILLIS = 1000;

    private final RegistrarConfig config;
    private final Topics topics;
    private final Supplier<SeparateNamespaces> namespaces;
    private final Supplier<List<GroupRetries>> retries;
    private final Supplier<Optional<Standing>> standing;
    private final Supplier<List<ReplicaAddress>> replicas;
    private final HeldNames held;
    private List<ReplicaAddress> toldReplicas = List.of();
    private List<GroupRetries> toldRetries = List.of();
    private boolean registering;
    private volatile boolean taken;
    private final ScheduledThreadPoolExecutor thread;
    private final List<NameServerLink> links;
    private final TopicHistory history = new TopicHistory();

    // From other threads to ours.
    private final BlockingQueue<Change> news = new ArrayBlockingQueue<>(NEWS_MAX);
    private final AtomicBoolean newsLost = new AtomicBoolean();
    private final AtomicBoolean wakened = new AtomicBoolean();

    /**
     * @param replicas where clients and tools find each replica of the group, this one included; from any thread
     * @param namespaces of clients that the cluster keeps apart, from any thread
     * @param retries of consumer groups that have rules of their own, from any thread
     * @param standing what this replica is now, from any thread; empty while its group is not born, and then nothing is
     *     registered
     * @param held for how long name servers know the group; belongs to this registrar from now on
     */
    public Registrar(
            RegistrarConfig config,
            Supplier<List<ReplicaAddress>> replicas,
            Topics topics,
            Supplier<SeparateNamespaces> namespaces,
            Supplier<List<GroupRetries>> retries,
            Supplier<Optional<Standing>> standing,
            HeldNames held,
            PeerProver prover) {
        this.held = held;
        this.replicas = replicas;
        this.config = config;
        this.topics = topics;
        this.namespaces = namespaces;
        this.retries = retries;
        this.standing = standing;
        this.thread = new ScheduledThreadPoolExecutor(
                1,
                task -> {
                    Thread registrar = new Thread(task, "registrar-" + config.self());
                    registrar.setDaemon(true);
                    return registrar;
                },
                new ThreadPoolExecutor.DiscardPolicy());
        this.links = config.nameServers().stream()
                .map(address ->
                        new NameServerLink(address, prover, thread, () -> fullState(address), () -> accepted(address)))
                .toList();
    }

    /** Connects to all name servers and stays connected until closed. */
    public void start() {
        topics.onChange(this::changed);
        var unused =
                thread.scheduleWithFixedDelay(this::beat, 0, config.heartbeat().toNanos(), TimeUnit.NANOSECONDS);
        var unusedToo = thread.scheduleWithFixedDelay(this::look, LOOK_MILLIS, LOOK_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Reports changes soon of what has no listeners. */
    private void look() {
        if (standing.get().isPresent() != registering || (registering && isNews())) {
            beat();
        }
    }

    private boolean isNews() {
        return !replicas.get().equals(toldReplicas) || !retries.get().equals(toldRetries);
    }

    /** This replica's role or term has changed: name servers hear it at once. Callable from any thread. */
    public void standingChanged() {
        thread.execute(this::beat);
    }

    /** Name servers hear at once what only the full state tells: namespaces, the stage. Callable from any thread. */
    public void tellEverything() {
        thread.execute(() -> {
            links.forEach(NameServerLink::tellEverythingNext);
            beat();
        });
    }

    @Override
    public void close() {
        thread.execute(() -> links.forEach(NameServerLink::close));
        thread.shutdown();
        try {
            // It may be writing to the data folder.
            if (!thread.awaitTermination(1, TimeUnit.SECONDS)) {
                log.warn("the registrar is still running replica={}", config.self());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** What each name server says, from any thread. */
    public List<NameServerState> nameServers() {
        return links.stream().map(NameServerLink::state).toList();
    }

    /** Whether the name server sends clients here. */
    public boolean isTakenBy(String nameServer) {
        return nameServers().stream()
                .filter(server -> server.address().toString().equals(nameServer))
                .anyMatch(server -> server.standing() == NameServerState.Standing.REGISTERED);
    }

    /** Whether the name server has another cluster secret. */
    public boolean isSecretRefusedBy(String nameServer) {
        return nameServers().stream()
                .filter(server -> server.address().toString().equals(nameServer))
                .anyMatch(server -> NameServerState.tellsOfAnotherSecret(server.detail()));
    }

    /** Why clients that ask name servers are not sent here, if at least one refuses this replica and none takes it. */
    public Optional<String> refusal() {
        List<NameServerState> all = nameServers();
        return all.stream().anyMatch(server -> server.standing() == NameServerState.Standing.REGISTERED)
                ? Optional.empty()
                : all.stream()
                        .filter(server -> server.standing() == NameServerState.Standing.REFUSED)
                        .findFirst()
                        .map(server -> "clients are not routed here: " + server.address() + " " + server.detail());
    }

    /** As {@link #refusal}, until a name server has taken this replica once: one that serves goes on serving. */
    public Optional<String> refusalAtStart() {
        return taken ? Optional.empty() : refusal();
    }

    private void accepted(HostPort nameServer) {
        taken = true;
        standing.get().ifPresent(now -> held.accepted(nameServer, now.groupUuid()));
    }

    /** On the applier thread: only hands the news over, and never waits. */
    private void changed(Change change) {
        if (!news.offer(change)) {
            newsLost.set(true);
        }
        if (wakened.compareAndSet(false, true)) {
            thread.execute(this::tellChanges);
        }
    }

    private void tellChanges() {
        wakened.set(false);
        takeNews();
        standing.get().ifPresent(now -> links.forEach(link -> link.tellChanges(history, now.fence(config.self()))));
    }

    /** An exception would end the schedule, and the name servers would not hear of this replica again. */
    private void beat() {
        try {
            beatOnce();
        } catch (RuntimeException e) {
            log.error("heartbeat to name servers failed, retrying at the next interval", e);
        }
    }

    private void beatOnce() {
        takeNews();
        Optional<Standing> now = standing.get();
        registering = now.isPresent();
        if (now.isPresent()) {
            if (isNews()) {
                toldReplicas = replicas.get();
                toldRetries = retries.get();
                links.forEach(NameServerLink::tellEverythingNext);
            }
            links.forEach(link -> link.beat(history, now.get().fence(config.self())));
        } else {
            // Removed from its group, or not in one yet: clients must not be sent here.
            links.forEach(NameServerLink::disconnect);
        }
    }

    private void takeNews() {
        boolean lost = newsLost.getAndSet(false);
        for (Change change = news.poll(); change != null; change = news.poll()) {
            history.add(change);
        }
        if (lost) {
            history.forget();
            links.forEach(NameServerLink::tellEverythingNext);
        }
    }

    /** The version is read first: the topics are then at least as new, and a change told twice does no harm. */
    private Optional<RegistrationUpdate> fullState(HostPort nameServer) {
        long version = topics.version();
        return standing.get()
                .map(now -> RegistrationUpdate.newBuilder()
                        .setFull(FullState.newBuilder()
                                .setReplicaId(config.self())
                                .setIncarnation(config.incarnation())
                                .setHeldSeconds(held.seconds(nameServer, now.groupUuid()))
                                .setFence(now.fence(config.self()))
                                .addAllReplicas(replicas.get())
                                .setTopicsVersion(version)
                                .addAllTopics(topics.all().stream()
                                        .map(TopicHistory::route)
                                        .toList())
                                .setLeaving(topics.stage() == Stage.LEAVING)
                                .setGone(topics.stage() == Stage.GONE)
                                .setNamespaces(namespaces.get())
                                .addAllRetries(retries.get())
                                .setAutoCreate(AutoCreate.newBuilder()
                                        .setEnabled(config.autoCreate().enabled())
                                        .setQueueCount(config.autoCreate().queueCount())))
                        .build());
    }
}
