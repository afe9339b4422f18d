package io.argosy.cli.combination;

import static io.argosy.broker.BrokerInternals.stateOf;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.Broker;
import io.argosy.broker.BrokerInternals;
import io.argosy.broker.state.history.HistoryManifest;
import io.argosy.broker.state.history.Offloading;
import io.argosy.broker.state.history.SetOffloading;
import io.argosy.cli.backup.Site;
import io.argosy.proto.v1.ChangeBackupRequest;
import java.io.IOException;
import java.time.Duration;

/** The {@link Operation}s of offloading, which apply to all broker groups. */
final class Offloads {

    /** An operator cannot set a local log that is smaller than the few messages of a sequence. */
    private static final Offloading WITHOUT_LOCAL_LOG = new Offloading(true, 0, 8);

    private final Scenario scenario;
    private boolean isOn;
    private boolean evictsAlways;

    Offloads(Scenario scenario) {
        this.scenario = scenario;
    }

    boolean isOn() {
        return isOn;
    }

    boolean hasFiles() {
        return scenario.layout.brokerGroups.stream().anyMatch(this::hasFiles);
    }

    private boolean hasFiles(String group) {
        return manifestOf(group).fileSet().offloadedCount() > 0;
    }

    private HistoryManifest manifestOf(String group) {
        return stateOf(scenario.leader(group)).history().manifest();
    }

    /** Switches offloading on, and ends when the leaders have deleted the log segments with all messages so far. */
    String offloadLog() {
        if (!scenario.isBackupEnabled()) {
            scenario.site.enableBackup();
        }
        change(ChangeBackupRequest.Action.OFFLOAD_ON);
        isOn = true;
        scenario.layout.brokerGroups.forEach(this::offloadLogOf);
        return "";
    }

    private void offloadLogOf(String group) {
        Broker leader = scenario.leader(group);
        Offloading settings = manifestOf(group).offloading();
        long lastIndex = leader.node().readIndex().join();
        BrokerInternals.commit(leader, new SetOffloading(scenario.stepMillis, WITHOUT_LOCAL_LOG));
        AdminOperations.runRetentionUntil(
                scenario, group, () -> leader.node().status().firstIndex() > lastIndex);
        BrokerInternals.commit(leader, new SetOffloading(scenario.stepMillis, settings));
        scenario.awaitApplied(group, leader.node().readIndex().join());
    }

    /** Ends when all files are on the replicas again. */
    String switchOff() {
        change(ChangeBackupRequest.Action.OFFLOAD_OFF);
        isOn = false;
        for (String group : scenario.layout.brokerGroups) {
            AdminOperations.runRetentionUntil(scenario, group, () -> !hasFiles(group));
        }
        return "";
    }

    /** After a promotion, the backup needs a moment to become restorable. */
    private void change(ChangeBackupRequest.Action action) {
        var request = ChangeBackupRequest.newBuilder().setAction(action).build();
        for (String group : scenario.layout.brokerGroups) {
            await().pollInSameThread()
                    .pollDelay(Duration.ZERO)
                    .ignoreExceptionsMatching(failure -> failure.toString().contains("not restorable yet"))
                    .untilAsserted(() -> scenario.admin(group, stub -> stub.changeBackup(request)));
        }
    }

    boolean canStartEvicting() {
        return isOn && !evictsAlways;
    }

    /** From now on, every operation and every reader begins with empty caches. */
    String startEvicting() {
        evictsAlways = true;
        return "";
    }

    void evictIfStarted() throws IOException {
        if (!evictsAlways) {
            return;
        }
        for (String group : scenario.layout.brokerGroups) {
            for (Site.Id replica : scenario.layout.replicasOf(group)) {
                BrokerInternals.evictOffloadedFiles(scenario.site.broker(replica));
            }
        }
    }
}
