package io.argosy.client.sim;

import com.google.protobuf.ByteString;
import io.argosy.proto.v1.CallsGrpc;
import io.argosy.proto.v1.ClusterGrpc;
import io.argosy.proto.v1.DescribeClusterResponse;
import io.argosy.proto.v1.GroupView;
import io.argosy.proto.v1.ReplicaView;
import io.argosy.proto.v1.SendTogetherRequest;
import io.argosy.proto.v1.SendTogetherResponse;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.HeartbeatResponse;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.NotifyClientTerminationResponse;
import io.argosy.proto.v2.Resource;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.wire.bulk.ProduceFetchRpcDescriptors;
import io.argosy.wire.protocol.LeaseRenewalTerms;
import io.argosy.wire.protocol.Statuses;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Replicas over one log. The leader is chosen outside of them; each hears of it when it can, so that a frozen one
 * believes for a while after it thawed that it still leads.
 */
public final class SimulatedGroup {

    private final Deque<Code> scriptedSendCodes = new ArrayDeque<>();
    private final String name;
    private final List<SimulatedHost> hosts;
    private final SimulatedCluster cluster;
    private final List<LeaderView> leaderViews = new ArrayList<>();
    final StoredLog log = new StoredLog();
    final SendLog sendLog;
    final Deliveries deliveries;
    final Map<OffsetKey, Long> committedOffsets = new HashMap<>();
    ByteString uuid;
    int queuesMax;
    /** The interval at which a long poll looks for messages. */
    double pollMillis = 40;

    int runsPerFetchMax = 5;
    Optional<Function<String, Code>> sendCodeByBody = Optional.empty();
    boolean truncatesNextReceiveResponse;
    boolean receivesWait = true;

    int largestRequestBytes;
    boolean topicsDeleted;
    int receiveResponsesToDrop;

    /** Added to each message of a receive response. */
    public SystemProperties deliveredProperties = SystemProperties.getDefaultInstance();

    int leaseRenewalsToDrop;
    int leaseRenewalRequestCount;
    private int leaderId;
    private long term;
    long skippedTerms;
    private int batchVersion;

    record OffsetKey(String consumerGroup, String topic, int queueId) {
        OffsetKey(Resource consumerGroup, MessageQueue queue) {
            this(consumerGroup.getName(), queue.getTopic().getName(), queue.getId());
        }
    }

    /** What one replica thinks. */
    private static final class LeaderView {
        private int leaderId;
        private long term;
    }

    SimulatedGroup(String name, List<SimulatedHost> hosts, SimulatedCluster cluster) {
        this.name = name;
        this.uuid = ByteString.copyFromUtf8(name);
        this.hosts = hosts;
        this.cluster = cluster;
        this.sendLog = new SendLog(cluster.network.time);
        this.deliveries = new Deliveries(log, cluster.network.time);
        for (int id = 1; id <= hosts.size(); id++) {
            leaderViews.add(new LeaderView());
            registerHandlers(id, hosts.get(id - 1));
        }
        setLeader(1);
    }

    String name() {
        return name;
    }

    public List<SimulatedHost> hosts() {
        return hosts;
    }

    public int largestRequestBytes() {
        return largestRequestBytes;
    }

    public StoredLog log() {
        return log;
    }

    /** The next sends get these codes, one each, and store nothing. */
    public void answerSendsWith(Code... codes) {
        scriptedSendCodes.addAll(List.of(codes));
    }

    /** Stores a message only if the function returns OK for its body. For a batch, the first message decides. */
    public void answerSendsByBody(Function<String, Code> codeByBody) {
        sendCodeByBody = Optional.of(codeByBody);
    }

    /** Ends the next receive response after its first message, as if the connection to the leader had failed. */
    public void truncateNextReceiveResponse() {
        truncatesNextReceiveResponse = true;
    }

    /** Answers receives at once even if there is no message, as a replica does that has lost its leader. */
    public void disableLongPolling() {
        receivesWait = false;
    }

    /** Whatever routes say, batches for other queues are refused. */
    public void limitAcceptedQueueCount(int count) {
        queuesMax = count;
    }

    /** Rejects all sends and receives with TOPIC_NOT_FOUND, whatever the routes say. */
    public void deleteTopics() {
        topicsDeleted = true;
    }

    /** Grants 30-second leases to consumers that renew them. By default the replicas lack that call. */
    public void serveLeaseRenewals() {
        deliveries.renewableLeaseNanos = LeaseRenewalTerms.LEASE_DURATION.toNanos();
        hosts.forEach(host -> new ReadServices(this, host).registerLeaseRenewalHandler());
    }

    /** Grants three-hour leases to push consumers, as brokers without lease renewal do. */
    public void grantLongLeases() {
        deliveries.renewableLeaseNanos = LeaseRenewalTerms.TOTAL_LEASE_MAX.toNanos();
    }

    /** Leases the messages of the next receives, but never sends the responses. */
    public void dropReceiveResponses(int count) {
        receiveResponsesToDrop = count;
    }

    /** Ignores the next renewal requests, without responding. */
    public void dropLeaseRenewals(int count) {
        leaseRenewalsToDrop = count;
    }

    public int leaseRenewalRequestCount() {
        return leaseRenewalRequestCount;
    }

    Optional<Code> nextScriptedSendCode() {
        return topicsDeleted ? Optional.of(Code.TOPIC_NOT_FOUND) : Optional.ofNullable(scriptedSendCodes.poll());
    }

    /** The messages that came by SendMessage; consumers cannot read them. */
    public SendLog sendLog() {
        return sendLog;
    }

    /** From now on its replicas tell that they take messages that wait in compact batches. */
    public void enableBatchVersion2() {
        batchVersion = 2;
    }

    /** Elects a replica; 0 leaves the group without a leader. */
    public void setLeader(int id) {
        leaderId = id;
        term++;
        long now = term;
        for (int each = 1; each <= hosts.size(); each++) {
            LeaderView belief = leaderViews.get(each - 1);
            hosts.get(each - 1).runAfter(each == id ? 0 : cluster.network.latencyMillis(), () -> {
                if (now > belief.term) {
                    belief.leaderId = id;
                    belief.term = now;
                }
            });
        }
    }

    /** Elects one that can lead, if there is a majority. */
    public void electLeader() {
        List<Integer> able = new ArrayList<>();
        for (int id = 1; id <= hosts.size(); id++) {
            if (!hosts.get(id - 1).isDown() && !hosts.get(id - 1).isFrozen()) {
                able.add(id);
            }
        }
        setLeader(able.size() > hosts.size() / 2 ? able.get(cluster.network.random.nextInt(able.size())) : 0);
    }

    /** Whether what this replica proposes now is committed. */
    boolean isLeader(int id) {
        return leaderId == id && leaderViews.get(id - 1).leaderId == id;
    }

    boolean considersItselfLeader(int id) {
        return leaderViews.get(id - 1).leaderId == id;
    }

    /** As the replica knows it. */
    Optional<SimulatedHost> leaderKnownTo(int id) {
        int known = leaderViews.get(id - 1).leaderId;
        return known == 0 ? Optional.empty() : Optional.of(hosts.get(known - 1));
    }

    public SimulatedNetwork network() {
        return cluster.network;
    }

    private void registerHandlers(int id, SimulatedHost host) {
        host.registerUnaryMethod(MessagingServiceGrpc.getQueryRouteMethod(), cluster::queryRoute);
        host.registerUnaryMethod(ClusterGrpc.getDescribeClusterMethod(), request -> describeCluster(id));
        host.registerUnaryMethod(
                MessagingServiceGrpc.getHeartbeatMethod(),
                request -> HeartbeatResponse.newBuilder().setStatus(Statuses.OK).build());
        host.registerUnaryMethod(
                MessagingServiceGrpc.getNotifyClientTerminationMethod(),
                request -> NotifyClientTerminationResponse.newBuilder()
                        .setStatus(Statuses.OK)
                        .build());
        host.registerMethod(MessagingServiceGrpc.getTelemetryMethod(), responses -> command -> {
            if (command.hasSettings()) {
                responses.send(TelemetryCommand.newBuilder()
                        .setStatus(Statuses.OK)
                        .setSettings(command.getSettings())
                        .build());
            }
        });
        host.registerMethod(
                MessagingServiceGrpc.getSendMessageMethod(), responses -> new SendService(this, id, host, responses));
        host.registerMethod(
                ProduceFetchRpcDescriptors.SERVER_SIDE_PRODUCE_METHOD,
                responses -> new ProduceService(this, id, host, responses));
        host.registerUnaryMethod(CallsGrpc.getSendTogetherMethod(), this::handleAtomicSend);
        new ReadServices(this, host).registerHandlers();
    }

    /** Confirms the messages without storing them. */
    private SendTogetherResponse handleAtomicSend(SendTogetherRequest request) {
        SendTogetherResponse.Builder response = SendTogetherResponse.newBuilder()
                .setStatus(Statuses.of(nextScriptedSendCode().orElse(Code.OK)));
        request.getMessagesList().forEach(message -> response.addPlacesBuilder());
        return response.build();
    }

    /** A replica knows its own group. */
    private DescribeClusterResponse describeCluster(int id) {
        GroupView.Builder view = GroupView.newBuilder()
                .setName(name)
                .setGroupUuid(uuid)
                .setTerm(skippedTerms + leaderViews.get(id - 1).term)
                .setBatchVersion(batchVersion)
                .setLeaderId(leaderViews.get(id - 1).leaderId);
        for (int each = 1; each <= hosts.size(); each++) {
            view.addReplicas(ReplicaView.newBuilder()
                    .setReplicaId(each)
                    .setConnected(true)
                    .setClientAddress(hosts.get(each - 1).address.toString()));
        }
        return DescribeClusterResponse.newBuilder().addGroups(view).build();
    }
}
