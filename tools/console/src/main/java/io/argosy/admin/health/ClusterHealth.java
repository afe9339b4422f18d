package io.argosy.admin.health;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.KnownOutages;
import io.argosy.admin.MissingTopicErrors;
import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.TextFormatting;
import io.argosy.client.ClusterDescription;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.ClusterDescription.Refused;
import io.argosy.proto.v1.Catchup;
import io.argosy.proto.v1.DamageReport;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.MemberInfo;
import io.argosy.proto.v1.PeerProgress;
import io.argosy.proto.v1.StoppedReplica;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The health issues of a cluster. Also contains the rules that detect the issues of broker groups and replicas.
 *
 * @param issues the issues, most severe first
 */
public record ClusterHealth(List<HealthIssue> issues) {

    /** Below this part of its own capacity, a replica rejects sends only because of the other replicas. */
    private static final double RESUME_RATIO = 0.88;

    public ClusterHealth {
        issues = HealthIssue.sortBySeverity(issues);
    }

    public static ClusterHealth of(ClusterDescription cluster, List<ObservedReplica> observed) {
        List<HealthIssue> issues = new ArrayList<>();
        if (cluster.groups().isEmpty()) {
            issues.add(new HealthIssue(
                    HealthIssueKind.NO_BROKER, "", MissingTopicErrors.NO_GROUP_TEXT + MissingTopicErrors.FIX_HINT));
        }
        cluster.groups().forEach(group -> issues.addAll(findBrokerGroupIssues(group, observed)));
        observed.stream()
                .flatMap(replica -> replica.status().stream())
                .flatMap(status -> status.getCopiesList().stream())
                .distinct()
                .forEach(copy -> issues.add(new HealthIssue(HealthIssueKind.NAME_TAKEN, "", copy)));
        for (Refused rejected : cluster.refused()) {
            String name = rejected.groupName() + "/" + rejected.replicaId();
            String what = "rejected: " + name + " at " + rejected.clientAddress() + ": " + rejected.reason();
            issues.add(new HealthIssue(HealthIssueKind.NAME_TAKEN, name, what));
        }
        issues.addAll(new Machines(observed).issues());
        ClusterSecretCheck secrets = new ClusterSecretCheck(observed);
        TlsHealthCheck encryption = new TlsHealthCheck(observed);
        addIssues(issues, HealthIssueKind.SECRETS_DIFFER, secrets.problems());
        addIssues(issues, HealthIssueKind.NAME_SERVER_MISSING, new NameServerCheck(observed).notes());
        addIssues(issues, HealthIssueKind.CERTIFICATE_ENDS, encryption.certificateNotes());
        addAdvice(issues, "access", "", permissionNotes(observed));
        addAdvice(issues, "encryption", "", encryption.plaintextNotes());
        addAdvice(issues, "secret", "", secrets.notes());
        addAdvice(issues, "zones", "", zoneNotes(observed));
        cluster.groups()
                .forEach(group -> addAdvice(issues, "replicas", group.name(), replicaCountNotes(group, observed)));
        return new ClusterHealth(issues);
    }

    /** Adds notes on security or redundancy. The console chooses their title by the area. */
    private static void addAdvice(List<HealthIssue> issues, String area, String subject, List<String> lines) {
        ObjectNode details = JsonDocuments.newObject().put("area", area);
        lines.forEach(line -> issues.add(new HealthIssue(HealthIssueKind.UNPROTECTED, subject, line, "", details)));
    }

    private static List<String> replicaCountNotes(Group group, List<ObservedReplica> observed) {
        long voters = ObservedReplica.leaderOf(group, observed).stream()
                .flatMap(leader -> leader.getMembersList().stream())
                .filter(MemberInfo::getVoter)
                .count();
        String lacks = voters == 1
                ? "one replica, so its disk holds the only copy of the data"
                : "two replicas, so it is unavailable if either stops";
        return voters == 1 || voters == 2
                ? List.of("broker group " + group.name() + " has " + lacks
                        + ". Three replicas tolerate one failure: add replicas with 'argosy raft add'")
                : List.of();
    }

    /** Adds an issue without a subject for each line. The lines name the affected servers themselves. */
    private static void addIssues(List<HealthIssue> issues, HealthIssueKind kind, List<String> lines) {
        lines.forEach(line -> issues.add(new HealthIssue(kind, "", line)));
    }

    public ClusterHealth withIssues(List<HealthIssue> others) {
        List<HealthIssue> all = new ArrayList<>(issues);
        all.addAll(others);
        return new ClusterHealth(all);
    }

    /** Returns the issues that make {@code cluster status} exit with code 5. */
    public List<String> problems() {
        return issues.stream()
                .filter(issue -> issue.kind().affectsExitCode())
                .map(HealthIssue::formatLine)
                .toList();
    }

    /** Returns the issues that do not affect the exit code. Long lists of consumer group issues are truncated. */
    public List<String> notes() {
        List<HealthIssue> shown = HealthIssue.limitForDisplay(issues);
        List<String> notes = shown.stream()
                .filter(issue -> !issue.kind().affectsExitCode())
                .map(HealthIssue::formatLine)
                .collect(Collectors.toCollection(ArrayList::new));
        if (shown.size() < issues.size()) {
            notes.add((issues.size() - shown.size())
                    + " more consumer group issues: -o json lists all of them in 'troubles'");
        }
        return notes;
    }

    private static List<HealthIssue> findBrokerGroupIssues(Group group, List<ObservedReplica> observed) {
        if (KnownOutages.isAbsent(group)) {
            return List.of(new HealthIssue(HealthIssueKind.NO_BROKER, group.name(), KnownOutages.absenceText(group)));
        }
        List<ObservedReplica> replicas = observed.stream()
                .filter(replica -> replica.group().equals(group))
                .toList();
        if (replicas.stream().allMatch(replica -> replica.isDown(observed))) {
            return List.of(new HealthIssue(
                    HealthIssueKind.NO_BROKER,
                    group.name(),
                    "broker group " + group.name() + " has no leader, and none of its replicas responds: start "
                            + replicas.stream().map(ObservedReplica::name).collect(Collectors.joining(", "))
                            + ". Error from " + replicas.get(0).name() + ": "
                            + replicas.get(0).queryError()));
        }
        List<HealthIssue> issues = new ArrayList<>();
        noLeaderProblem(group, observed)
                .ifPresent(line -> issues.add(new HealthIssue(HealthIssueKind.NO_LEADER, group.name(), line)));
        for (ObservedReplica replica : replicas) {
            unreachableIssue(replica, observed).ifPresent(issues::add);
            replica.status().ifPresent(status -> issues.addAll(findBrokerGroupIssues(replica, status, observed)));
        }
        List<DescribeReplicaResponse> responses = ObservedReplica.statusResponsesOf(group, observed);
        issues.addAll(UnreadRetentionIssues.findIssues(responses));
        issues.addAll(BackupIssues.findIssues(group.name(), responses));
        issues.addAll(OffloadingIssues.findIssues(
                group.name(),
                responses.stream()
                        .map(status -> status.getBackup().getOffloading())
                        .toList()));
        int changes = responses.stream()
                .mapToInt(DescribeReplicaResponse::getRecentLeaderChanges)
                .max()
                .orElse(0);
        if (changes > AlertThreshold.LEADER_CHANGES.value()) {
            String what = "broker group " + group.name() + " had " + changes
                    + " leader changes in 10 minutes: check for packet loss between the replicas and for slow disks";
            issues.add(new HealthIssue(HealthIssueKind.LEADER_CHANGES, group.name(), what));
        }
        return issues;
    }

    private static List<String> permissionNotes(List<ObservedReplica> observed) {
        List<String> notes = new ArrayList<>();
        List<String> open = observed.stream()
                .filter(replica -> replica.status()
                        .filter(DescribeReplicaResponse::getOpenToAll)
                        .isPresent())
                .map(ObservedReplica::name)
                .toList();
        if (!open.isEmpty()) {
            notes.add("access control is off, so every client that can reach " + String.join(", ", open)
                    + " over the network has full access. To enable access control, first run 'argosy cluster"
                    + " access log'");
        }
        observed.stream()
                .flatMap(replica -> replica.status().stream())
                .flatMap(status -> status.getManagedByAllList().stream())
                .distinct()
                .forEach(resource -> notes.add("every user may manage " + resource
                        + "; to undo this, run \"argosy acl revoke '*' manage '" + resource + "'\""));
        observed.stream()
                .flatMap(replica -> replica.status().stream())
                .flatMap(status -> status.getKafkaChangesByAllList().stream())
                .distinct()
                .forEach(permission -> notes.add("every user has the permission '"
                        + ControlCharEscaper.escape(permission) + "'; to undo this, delete that ACL of User:*"));
        return notes;
    }

    private static List<String> zoneNotes(List<ObservedReplica> observed) {
        return observed.stream()
                .flatMap(replica -> replica.status().stream())
                .filter(DescribeReplicaResponse::getOmittedFromZones)
                .map(DescribeReplicaResponse::getMachine)
                .distinct()
                .map(machine -> "machine " + machine + " has no zone, so clients cannot prefer it by zone: add "
                        + machine + "=ZONE to 'zones', and restart its replicas")
                .toList();
    }

    /** Returns the issue for a replica that does not respond to its leader, to this command, or to both. */
    private static Optional<HealthIssue> unreachableIssue(ObservedReplica replica, List<ObservedReplica> observed) {

        if (replica.rejectsSecret()) {
            return Optional.of(replica.newHealthIssue(HealthIssueKind.SECRETS_DIFFER, ": " + replica.queryError()));
        }
        Optional<StoppedReplica> stopped = replica.status().isPresent()
                ? Optional.empty()
                : stopReason(
                        replica.replica().replicaId(), ObservedReplica.statusResponsesOf(replica.group(), observed));
        if (stopped.isPresent()) {
            return Optional.of(replica.newHealthIssue(
                    HealthIssueKind.REPLICA_DOWN,
                    " shut itself down "
                            + TextFormatting.formatTimeSpan(stopped.get().getAgeMillis() / 1e3) + " ago, exit code "
                            + stopped.get().getExitCode() + ": " + stopped.get().getReason() + ". Start it again"));
        }
        Optional<Long> silence = replica.unresponsiveMillis(observed);
        if (silence.isPresent()) {
            var leader = ObservedReplica.leaderOf(replica.group(), observed).orElseThrow();
            return Optional.of(unresponsiveIssue(replica, silence.get(), leader));
        }
        HealthIssueKind kind =
                replica.isDown(observed) ? HealthIssueKind.REPLICA_DOWN : HealthIssueKind.REPLICA_UNASKED;
        return replica.queryError().isEmpty()
                ? Optional.empty()
                : Optional.of(replica.newHealthIssue(kind, ": " + replica.queryError()));
    }

    private static HealthIssue unresponsiveIssue(
            ObservedReplica observed, long millis, DescribeReplicaResponse leader) {
        List<MemberInfo> voters =
                leader.getMembersList().stream().filter(MemberInfo::getVoter).toList();
        long answering = voters.stream()
                .filter(voter -> ObservedReplica.progress(leader, voter.getReplicaId())
                        .filter(PeerProgress::getSilent)
                        .isEmpty())
                .count();
        long spare = Math.max(0, answering - (voters.size() / 2 + 1));
        ObjectNode figures =
                JsonDocuments.newObject().put("silentMillis", millis).put("spare", spare);
        return new HealthIssue(
                HealthIssueKind.REPLICA_DOWN,
                observed.name(),
                "replica " + observed.name() + " has been unresponsive for "
                        + TextFormatting.formatTimeSpan(millis / 1e3)
                        + ". No data is lost; "
                        + (spare == 0
                                ? "if one more replica fails, writes stop."
                                : spare + " more can fail before writes stop."),
                observed.status().isPresent()
                        ? "It is running: check the network between it and the other replicas."
                        : "Start it, or check its machine.",
                figures.put("runs", observed.status().isPresent()));
    }

    private static List<HealthIssue> findBrokerGroupIssues(
            ObservedReplica replica, DescribeReplicaResponse status, List<ObservedReplica> observed) {
        if (replica.hasLostData(observed)) {
            return List.of(replica.newHealthIssue(
                    HealthIssueKind.DATA_LOST,
                    " has lost its data: its data directory was emptied or its disk was replaced. Its ID"
                            + " cannot be reused. Start a replica with a new ID N, then run 'argosy raft replace --replica "
                            + replica.replica().replicaId() + " --with N --peer HOST:PORT'"));
        }
        List<HealthIssue> issues = new ArrayList<>(new ReplicaOverloadCheck(replica, status).findIssues(observed));
        issues.addAll(new RetentionGaugeCheck(replica, status).findIssues());
        issues.addAll(new PendingLimitCheck(replica, status).findIssues());
        if (!status.getMove().isEmpty()) {
            issues.add(replica.newHealthIssue(HealthIssueKind.REPLICA_MOVES, " " + status.getMove()));
        }
        if (!status.getKeptOut().isEmpty()) {
            issues.add(replica.newHealthIssue(
                    HealthIssueKind.NAME_TAKEN, " is rejected by the other replicas: " + status.getKeptOut()));
        }
        if (status.getDiskState().equals("FULL")) {
            issues.add(replica.newHealthIssue(
                    HealthIssueKind.NO_ROOM,
                    " rejects new messages for all topics: " + diskFullReason(status)
                            + " It recovers automatically once there is free space"));
        }
        clockSkewProblem(status)
                .ifPresent(text -> issues.add(replica.newHealthIssue(HealthIssueKind.CLOCK_WRONG, ": " + text)));
        if (status.getDamageCount() > 0) {
            issues.add(replica.newHealthIssue(HealthIssueKind.DAMAGE, " " + corruptionSummary(status)));
        }
        if (status.getMissingHistoryFiles() > 0) {
            issues.add(missingHistoryIssue(replica, status, observed));
        }
        catchUpText(replica, status, observed)
                .ifPresent(text -> issues.add(replica.newHealthIssue(HealthIssueKind.REPLICA_CATCHES_UP, text)));
        return issues;
    }

    private static HealthIssue missingHistoryIssue(
            ObservedReplica replica, DescribeReplicaResponse status, List<ObservedReplica> observed) {
        String has = " has "
                + TextFormatting.formatCount(status.getMissingHistoryFiles(), "missing or corrupt history file");
        return ObservedReplica.statusResponsesOf(replica.group(), observed).stream()
                        .anyMatch(other -> other.getMissingHistoryFiles() == 0)
                ? replica.newHealthIssue(
                        HealthIssueKind.REPLICA_CATCHES_UP, has + ", which it downloads from the other replicas")
                : replica.newHealthIssue(
                        HealthIssueKind.DAMAGE,
                        has
                                + ", and no running replica has all files. If this persists, start the stopped replicas, or see"
                                + " docs/operate/troubleshooting.md");
    }

    private static Optional<String> catchUpText(
            ObservedReplica replica, DescribeReplicaResponse status, List<ObservedReplica> observed) {
        if (status.hasCatchup()) {
            return Optional.of(" is fetching " + formatCatchUpProgress(status.getCatchup()));
        }
        if (status.getHollow() && status.getDamageCount() == 0 && status.getMissingHistoryFiles() == 0) {
            return Optional.of(" is missing the log before entry " + status.getFirstIndex());
        }
        return ObservedReplica.leaderOf(replica.group(), observed)
                .flatMap(leader -> replica.learnerProgress(leader)
                        .filter(peer -> !peer.getCaughtUp())
                        .map(peer -> " is catching up: it has entries up to " + peer.getMatchIndex() + " of "
                                + leader.getLastIndex()));
    }

    private static String diskFullReason(DescribeReplicaResponse status) {
        if (status.getDiskBytes() == 0) { // Older brokers do not report the disk size.
            return "its log has reached raft.maxBytes, or its disk is full.";
        }
        if (status.getDiskFreeBytes() >= AlertThreshold.DISK_FREE_SHARE.value() * status.getDiskBytes()
                && status.getGaugesList().stream()
                        .anyMatch(gauge -> gauge.getName().equals("argosy_log_capacity_bytes")
                                && status.getLogBytes() + status.getHistoryBytes() < RESUME_RATIO * gauge.getValue())) {
            return "it has space, but most replicas do not. Check their disks and their raft.maxBytes.";
        }
        return status.getLogMaxBytes() > 0
                        && status.getLogMaxBytes() - status.getLogBytes() - status.getHistoryBytes()
                                < status.getDiskFreeBytes()
                ? "its log and history files have reached raft.maxBytes (" + status.getLogMaxBytes()
                        + " bytes). Raise that limit, or find the largest topics with 'argosy topic list'."
                : "its disk is full, with " + status.getDiskFreeBytes() + " bytes left. Free up disk space.";
    }

    private static Optional<String> clockSkewProblem(DescribeReplicaResponse status) {
        long aheadMillis = status.getClockAheadMillis();
        if (Math.abs(aheadMillis) / 1e3 <= AlertThreshold.CLOCK_SECONDS.value()) {
            return Optional.empty();
        }
        String off = "the clock of its machine is " + TextFormatting.formatTimeSpan(Math.abs(aheadMillis) / 1e3)
                + (aheadMillis > 0 ? " ahead of " : " behind ");
        return Optional.of(
                status.getClocksCompared() > 2
                        ? off + "those of the other replicas. Message timestamps use the other replicas' time, and this"
                                + " replica avoids becoming leader. Correct its clock"
                        : off
                                + "that of the other replica, so one of the two clocks is wrong. Check the clocks of both machines");
    }

    /**
     * Returns why a replica shut itself down, if it told its peers before it stopped.
     *
     * @param responses the statuses of the other replicas in its broker group
     */
    public static Optional<StoppedReplica> stopReason(int replicaId, List<DescribeReplicaResponse> responses) {
        return responses.stream()
                .flatMap(status -> status.getStoppedList().stream())
                .filter(stopped -> stopped.getReplicaId() == replicaId)
                .min(Comparator.comparingLong(StoppedReplica::getAgeMillis));
    }

    /** Summarizes a replica's corrupted log ranges in one line. {@code -o json} lists each range. */
    private static String corruptionSummary(DescribeReplicaResponse status) {
        List<DamageReport> places = status.getDamageList();
        long from = places.stream().mapToLong(DamageReport::getFromIndex).min().orElse(0);
        long to = places.stream().mapToLong(DamageReport::getToIndex).max().orElse(0);
        String what = "has CORRUPTION on its disk: " + (places.size() == 1 ? "1 place" : places.size() + " places")
                + " in the log, between entries " + from + " and " + to
                + ". The corrupted entries are not served from this replica";
        return status.getMembersCount() > 1
                ? what + ", and are being repaired from the other replicas; no action is needed"
                : what + ", and there is no other replica to repair them from";
    }

    /**
     * Returns a description of the problem if the broker group has no leader. Trusts the replicas' own reports over the
     * name servers, which learn of a lost leader late.
     */
    private static Optional<String> noLeaderProblem(Group group, List<ObservedReplica> observed) {
        List<DescribeReplicaResponse> responses = ObservedReplica.statusResponsesOf(group, observed);
        String has = "broker group " + group.name() + " has ";
        if (responses.stream().allMatch(status -> status.getLeaderId() == 0)) {
            Optional<String> lacks = NoLeaderDiagnosis.mostReliableStatus(responses)
                    .map(knowing -> has + NoLeaderDiagnosis.explainMissingLeader(knowing, responses));
            if (lacks.isPresent()) {
                return lacks;
            }
        }
        return ObservedReplica.leaderId(group, observed).isEmpty() ? Optional.of(has + "no leader") : Optional.empty();
    }

    private static String formatCatchUpProgress(Catchup catchup) {
        String of = catchup.getTotalBytes() > 0 ? " of " + catchup.getTotalBytes() : "";
        return catchup.getWhat() + " from replica " + catchup.getFromReplica() + ": " + catchup.getDoneBytes() + of
                + " bytes";
    }

    /** Returns the comma-separated names of the servers whose value in the map satisfies the predicate. */
    static <T> String serverNames(Map<String, T> servers, Predicate<T> which) {
        return servers.entrySet().stream()
                .filter(server -> which.test(server.getValue()))
                .map(Map.Entry::getKey)
                .collect(Collectors.joining(", "));
    }
}
