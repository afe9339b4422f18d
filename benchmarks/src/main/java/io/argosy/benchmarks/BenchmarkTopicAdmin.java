package io.argosy.benchmarks;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ClusterDescription;
import io.argosy.client.ClusterDescription.Replica;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.TopicType;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.auth.PeerCredentials;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.tls.PeerFiles;
import io.argosy.wire.tls.TlsUse;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Creates and deletes benchmark topics on the leader, authenticating with the cluster secret. Not thread-safe. */
public final class BenchmarkTopicAdmin implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int RESPONSE_BYTES_MAX = 4 << 20;

    private final ArgosyClient client;
    private final PeerProver prover;
    private Optional<ManagedChannel> channel = Optional.empty();

    /** @throws IllegalArgumentException if the secret cannot be read */
    public BenchmarkTopicAdmin(ArgosyClient client, Path secretFile) {
        this(client, secretFile, Optional.empty());
    }

    /**
     * @param files the CA-issued client certificate, its key and the CA certificate, for brokers whose admin port
     *     requires them
     */
    BenchmarkTopicAdmin(ArgosyClient client, Path secretFile, Optional<PeerFiles> files) {
        this.client = client;
        SecureRandom random = new SecureRandom();
        try {
            this.prover = new PeerProver(
                    PeerCredentials.of(ClusterSecret.load(secretFile), files, TlsUse.PREFERRED, random),
                    "admin",
                    random,
                    TIMEOUT);
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot read the cluster secret in " + secretFile, e);
        } catch (GeneralSecurityException e) {
            throw new IllegalArgumentException("the certificate cannot be used: " + e.getMessage(), e);
        }
    }

    void createTopic(String topic, int queues, TopicType type) throws Exception {
        createTopic(connectToLeader(), topic, queues, type);
    }

    private static void createTopic(ManagedChannel leader, String topic, int queues, TopicType type) {
        CreateTopicRequest.Builder request = CreateTopicRequest.newBuilder().setName(topic);
        requireOk(stub(leader)
                .createTopic(request.setQueueCount(queues).setType(type).build())
                .getStatus());
    }

    /** Creates the topics sequentially on one connection. After a failure, some of them may exist. */
    public void createTopics(Map<String, Integer> queuesByTopic) throws Exception {
        ManagedChannel leader = connectToLeader();
        queuesByTopic.forEach((topic, queues) -> createTopic(leader, topic, queues, TopicType.TOPIC_TYPE_UNSPECIFIED));
    }

    void deleteTopic(String topic) throws Exception {
        DeleteTopicRequest request =
                DeleteTopicRequest.newBuilder().setName(topic).setForGood(true).build();
        requireOk(stub(connectToLeader()).deleteTopic(request).getStatus());
    }

    private static AdminGrpc.AdminBlockingStub stub(ManagedChannel leader) {
        return AdminGrpc.newBlockingStub(leader).withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    private static void requireOk(AdminStatus status) {
        if (status.getCode() != AdminCode.ADMIN_CODE_OK) {
            throw new IllegalStateException(status.getMessage());
        }
    }

    /** Opens and authenticates a new connection to the leader, which may have changed since the last call. */
    private ManagedChannel connectToLeader() throws Exception {
        close();
        ClusterDescription.Group group = client.describeCluster().groups().get(0);
        int leader = group.leaderId().orElseThrow(() -> new IllegalStateException("no leader"));
        Replica replica = group.replicas().stream()
                .filter(each -> each.replicaId() == leader)
                .findFirst()
                .orElseThrow();
        int colon = replica.adminAddress().lastIndexOf(':');
        InetSocketAddress address = InetSocketAddress.createUnresolved(
                replica.adminAddress().substring(0, colon),
                Integer.parseInt(replica.adminAddress().substring(colon + 1)));
        ManagedChannel fresh = prover.connect(address, RESPONSE_BYTES_MAX);
        channel = Optional.of(fresh);
        prover.authenticate(fresh).get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        return fresh;
    }

    @Override
    public void close() {
        channel.ifPresent(ManagedChannel::shutdownNow);
        channel = Optional.empty();
    }
}
