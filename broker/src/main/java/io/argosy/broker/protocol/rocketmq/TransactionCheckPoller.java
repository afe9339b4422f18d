package io.argosy.broker.protocol.rocketmq;

import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.LeadershipView.View;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.proto.v1.ClientReport;
import io.argosy.proto.v1.ClientReportAck;
import io.argosy.proto.v1.ProducerQuestion;
import io.argosy.raft.ReplicaId;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the leader, which may be this replica, for transaction status checks for the locally connected producers. It
 * polls once a second, and again immediately after delivering checks. Runs on the timer thread.
 */
final class TransactionCheckPoller {

    private static final Logger log = LoggerFactory.getLogger(TransactionCheckPoller.class);

    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final LeadershipView leadership;
    private final TransactionCheckDispatcher checkDispatcher;
    private final Function<ReplicaId, RelayConnection> relayConnections;
    private final MonotonicScheduler timers;

    /** The term and leader from which the last transaction status checks came. */
    private View leadershipAtLastCheck = View.NONE;

    private List<Long> checkedHalfMessageTickets = List.of();
    /** The next poll sends this back, because older leaders number their checks consecutively and expect it. */
    private long lastCheckNumber;

    private volatile boolean stopped;

    TransactionCheckPoller(
            LeadershipView leadership,
            TransactionCheckDispatcher checkDispatcher,
            Function<ReplicaId, RelayConnection> relayConnections,
            MonotonicScheduler timers) {
        this.leadership = leadership;
        this.checkDispatcher = checkDispatcher;
        this.relayConnections = relayConnections;
        this.timers = timers;
    }

    void start() {
        timers.schedule(PERIOD_NANOS, this::pollLeader);
    }

    void stop() {
        stopped = true;
    }

    private void pollLeader() {
        if (stopped) {
            return;
        }
        View view = leadership.view();
        if (!view.equals(leadershipAtLastCheck)) {
            leadershipAtLastCheck = view;
            checkedHalfMessageTickets = List.of();
            lastCheckNumber = 0;
        }
        Set<String> topics = checkDispatcher.topicsWithProducers();
        if (view.leader().isEmpty() || (topics.isEmpty() && checkedHalfMessageTickets.isEmpty())) {
            timers.schedule(PERIOD_NANOS, this::pollLeader);
            return;
        }
        ClientReport report = ClientReport.newBuilder()
                .setHeardQuestion(lastCheckNumber)
                .setTellsAsked(true)
                .addAllProducerTopics(topics)
                .addAllProducers(checkDispatcher.producers(topics))
                .addAllAsked(checkedHalfMessageTickets)
                .build();
        ReplicaId leader = view.leader().get();
        CompletableFuture<ClientReportAck> _ = CompletableFuture.completedFuture(report)
                .thenCompose(told -> view.isLeader()
                        ? pollLocally(told)
                        : relayConnections.apply(leader).sendClientReport(told))
                .whenComplete((ack, failure) -> timers.schedule(0, () -> onResponse(ack, failure)));
    }

    private CompletableFuture<ClientReportAck> pollLocally(ClientReport report) {
        CompletableFuture<ClientReportAck> response = new CompletableFuture<>();
        checkDispatcher.findDueChecks(
                report,
                next -> response.complete(
                        ClientReportAck.newBuilder().addAllQuestions(next).build()));
        return response;
    }

    private void onResponse(@Nullable ClientReportAck ack, @Nullable Throwable failure) {
        if (ack == null || ack.getNotLeader()) {
            log.debug("could not fetch transaction status checks leader={}", leadershipAtLastCheck.leader(), failure);
            timers.schedule(PERIOD_NANOS, this::pollLeader); // The next poll reports the delivered checks again.
            return;
        }
        checkedHalfMessageTickets = List.of();
        List<ProducerQuestion> due = ack.getQuestionsList();
        if (due.isEmpty()) {
            timers.schedule(PERIOD_NANOS, this::pollLeader);
            return;
        }
        lastCheckNumber = due.get(due.size() - 1).getNumber();
        checkDispatcher.deliver(due, written -> {
            checkedHalfMessageTickets = written;
            timers.schedule(written.isEmpty() ? PERIOD_NANOS : 0, this::pollLeader);
        });
    }
}
