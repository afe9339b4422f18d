package io.argosy.broker;

import static io.argosy.broker.RpcAuthorizationMatrixTest.authorizationOutcome;
import static io.argosy.broker.TestProtos.assertOk;
import static io.argosy.broker.TestProtos.seconds;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;
import io.argosy.broker.RpcAuthorizationMatrixTest.Requirement;
import io.argosy.broker.RpcAuthorizationMatrixTest.Row;
import io.argosy.broker.protocol.kafka.KafkaTestClient;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.proto.v1.AccessMode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.CheckTokenRequest;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.DescribeCallerRequest;
import io.argosy.proto.v1.ListChangesRequest;
import io.argosy.proto.v1.NoteKind;
import io.argosy.proto.v1.TokenIssuer;
import io.argosy.proto.v1.User;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.server.config.HostPort;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.error.ErrorReasons;
import io.argosy.wire.grpc.PeerEndpoints;
import io.argosy.wire.protocol.ClientHeaders;
import io.argosy.wire.testing.FakeIdentityProvider;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Logins with tokens at every entry point of a cluster. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class TokenLoginTest {

    private static final String TOPIC = ClientRequests.TOPIC.getName();
    private static final String ACCEPTED = "LET IN";
    private static final String CLIENT = "shop-app";
    private static final String ALIAS = "https://sts.example/our-tenant/";

    private final FakeIdentityProvider provider = new FakeIdentityProvider();
    private final Map<HostPort, ManagedChannel> channels = new HashMap<>();
    private LocalCluster cluster;
    private ClusterSettingsFixture stored;
    private ClusterSettings.Builder settings = ClusterSettings.newBuilder();

    TokenLoginTest() throws IOException {}

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        cluster = LocalCluster.start(directory, 3);
        createTopic(TOPIC);
        stored = new ClusterSettingsFixture(cluster);
    }

    @BeforeEach
    void resetSettings() throws Exception {
        var shop = User.newBuilder()
                .setName("shop")
                .setSuperuser(true)
                .addLoginRules(provider.rule("sub", "first"))
                .addLoginRules(provider.rule("sub", "second"))
                .addLoginRules(provider.rule("client_id", CLIENT));
        var guest = User.newBuilder().setName("guest").addLoginRules(provider.rule("sub", "visitor"));
        settings = AccessSettings.withUsers(ClusterSecret.load(cluster.secretFile), "secret", List.of(shop, guest))
                .addTokenIssuers(provider.issuer().toBuilder()
                        .addClients(CLIENT)
                        .addAliases(ALIAS)
                        .setSubjectClaim("client_id")
                        .setKeysUrl(provider.url() + "/keys"));
        stored.replace(settings.build());
        awaitKeys();
    }

    @AfterEach
    void closeChannels() {
        channels.values().forEach(ManagedChannel::shutdownNow);
        channels.clear();
    }

    @AfterAll
    void stop() {
        cluster.close();
        provider.close();
    }

    private void createTopic(String name) throws Exception {
        assertOk(cluster.admin(1)
                .createTopic(CreateTopicRequest.newBuilder()
                        .setName(name)
                        .setQueueCount(1)
                        .build())
                .getStatus());
    }

    private void removeFirstRule() throws Exception {
        settings.getUsersBuilder(0).removeLoginRules(0);
        stored.replace(settings.build());
    }

    private void awaitKeys() {
        String token = provider.token("first");
        for (int id = 1; id <= 3; id++) {
            HostPort broker = cluster.broker(id).clientAddress();
            await().until(() -> adminOutcome(broker, headers(token)).equals(ACCEPTED));
        }
    }

    private HostPort leader() {
        return cluster.broker(cluster.awaitLeader()).clientAddress();
    }

    private HostPort follower() {
        return cluster.broker(cluster.awaitLeader() % 3 + 1).clientAddress();
    }

    private ManagedChannel channel(HostPort address) {
        return channels.computeIfAbsent(
                address,
                to -> PeerEndpoints.channelBuilder(to.resolve(), 1 << 20).build());
    }

    private static Metadata headers(String token) {
        Metadata headers = new Metadata();
        headers.put(ClientHeaders.CLIENT_ID, "client-" + token.hashCode());
        headers.put(ClientHeaders.LANGUAGE, "JAVA");
        headers.put(ClientHeaders.AUTHORIZATION, "Bearer " + token);
        return headers;
    }

    private String adminOutcome(HostPort broker, Metadata headers) {
        return authorizationOutcome(
                channel(broker), AdminGrpc.getDescribeCallerMethod(), Empty.getDefaultInstance(), headers);
    }

    private static String kafkaOutcome(HostPort broker, String token) {
        try (var kafka = new KafkaTestClient(broker.port())) {
            Errors error = Errors.forCode(kafka.presentToken(token).errorCode());
            return error == Errors.NONE ? ACCEPTED : error.name();
        }
    }

    /** Returns the outcome of every RPC that needs a user, and of a Kafka login, on a leader and a follower. */
    private Map<String, String> outcomesAtAllEntryPoints(String token) throws Exception {
        Map<String, String> outcomes = new TreeMap<>();
        Map<String, Row> rows = RpcAuthorizationMatrixTest.rows();
        List<HostPort> brokers = List.of(leader(), follower());
        for (HostPort broker : brokers) {
            // A Kafka login waits until the broker has fetched the keys again, which the other calls would retry for.
            outcomes.put("Kafka at " + broker, kafkaOutcome(broker, token));
            outcomes.put("Admin at " + broker, adminOutcome(broker, headers(token)));
        }
        for (ServiceDescriptor service : RpcAuthorizationMatrixTest.services()) {
            for (MethodDescriptor<?, ?> method : service.getMethods()) {
                String name = method.getFullMethodName();
                Row row = rows.get(name);
                // Followers redirect batches to the leader.
                for (HostPort broker : name.endsWith("/Produce") ? brokers.subList(0, 1) : brokers) {
                    if (row != null && row.requirement() != Requirement.NOTHING) {
                        outcomes.put(
                                name + " at " + broker,
                                authorizationOutcome(channel(broker), method, row.request(), headers(token)));
                    }
                }
            }
        }
        return outcomes;
    }

    private Map<String, String> invalidTokensByCause() throws Exception {
        var published = provider.keys.get(0).toPublicJWK();
        var foreign = FakeIdentityProvider.newKey();
        Map<String, String> tokens = new LinkedHashMap<>();
        tokens.put("it expired at", provider.token("first", Instant.parse("2020-01-01T00:00:00Z")));
        tokens.put(
                "its algorithm is 'none'", new PlainJWT(provider.claims("first").build()).serialize());
        tokens.put("longer than 16384", provider.sign(provider.claims("first").claim("groups", "x".repeat(12_500))));
        tokens.put(
                "its algorithm is 'HS256'",
                FakeIdentityProvider.sign(
                        provider.claims("first"),
                        new JWSHeader.Builder(JWSAlgorithm.HS256).keyID(published.getKeyID()),
                        new MACSigner(published.toECKey().toECPublicKey().getEncoded())));
        tokens.put(
                "no current key",
                FakeIdentityProvider.sign(
                        provider.claims("first"),
                        new JWSHeader.Builder(JWSAlgorithm.ES256)
                                .keyID(published.getKeyID())
                                .jwk(foreign.toPublicJWK()),
                        new ECDSASigner(foreign)));
        tokens.put("its issuer is", provider.sign(provider.claims("first").issuer("https://other.example")));
        tokens.put("its audience is", provider.sign(provider.claims("first").audience("payroll")));
        tokens.put("no login rule matches", provider.token("unknown"));
        tokens.put("not a JSON Web Token", "an-opaque-token-of-the-provider");
        tokens.put(
                "its client is 'payroll'",
                provider.sign(withAllOptions().claim("client_id", "payroll").subject("first")));
        tokens.put(
                "its audience is []",
                provider.sign(withAllOptions().claim("client_id", null).subject("first")));
        tokens.put("its audience is [billing]", provider.sign(withAllOptions().audience("billing")));
        tokens.put("other-tenant", provider.sign(withAllOptions().issuer("https://sts.example/other-tenant/")));
        tokens.put("no current key of " + ALIAS, FakeIdentityProvider.sign(withAllOptions(), foreign));
        tokens.put("no subject", provider.sign(provider.claims("first").subject(null)));
        tokens.put(
                "(client_id=first)",
                provider.sign(provider.claims("first").subject(null).claim("client_id", "first")));
        return tokens;
    }

    /** Returns valid claims that need the issuer's client, alias and subject claim. */
    private JWTClaimsSet.Builder withAllOptions() {
        return provider.claims("")
                .subject(null)
                .claim("aud", null)
                .issuer(ALIAS)
                .claim("client_id", CLIENT);
    }

    @Test
    void everyEntryPointRejectsEveryInvalidTokenInEveryModeAndLogsNone() throws Exception {
        Map<String, String> invalid = invalidTokensByCause();
        String largest = provider.sign(provider.claims("first").claim("groups", "x".repeat(11_900)));
        Logger logger = (Logger) LoggerFactory.getLogger("io.argosy");
        Level before = logger.getLevel();
        var logs = record(logger);
        logger.setLevel(Level.DEBUG);
        try {
            for (AccessMode mode : List.of(AccessMode.ACCESS_MODE_OFF, AccessMode.ACCESS_MODE_ON)) {
                stored.replace(settings.setAccess(mode).build());
                for (String valid : List.of(largest, provider.sign(withAllOptions()))) {
                    assertThat(outcomesAtAllEntryPoints(valid))
                            .hasSizeGreaterThan(40)
                            .allSatisfy((call, outcome) ->
                                    assertThat(outcome).as(call).isEqualTo(ACCEPTED));
                }
                for (Map.Entry<String, String> token : invalid.entrySet()) {
                    assertThat(outcomesAtAllEntryPoints(token.getValue()))
                            .allSatisfy((call, outcome) -> assertThat(outcome)
                                    .as("%s, %s, %s", mode, token.getKey(), call)
                                    .isIn("UNAUTHORIZED", "UNAUTHENTICATED", "SASL_AUTHENTICATION_FAILED"));
                }
            }
            for (Map.Entry<String, String> token : invalid.entrySet()) {
                var check = CheckTokenRequest.newBuilder().setToken(ByteString.copyFromUtf8(token.getValue()));
                try (var kafka = new KafkaTestClient(leader().port())) {
                    assertThat(kafka.presentToken(token.getValue()).errorMessage())
                            .contains(token.getKey());
                }
                await().until(() -> routeAtNameServer(headers(token.getValue())), "UNAUTHORIZED"::equals);
                if (token.getKey().contains("key")) {
                    assertThat(cluster.admin(1).checkToken(check.build()).getProblem())
                            .contains(token.getKey());
                }
            }
            assertThat(routeAtNameServer(headers(largest))).isEqualTo(ACCEPTED);
        } finally {
            logger.setLevel(before);
            logger.detachAppender(logs);
        }
        String recorded = logs.list.stream()
                        .map(ILoggingEvent::getFormattedMessage)
                        .toList()
                        .toString()
                + cluster.admin(1)
                        .listChanges(ListChangesRequest.newBuilder()
                                .addKinds(NoteKind.NOTE_KIND_LOGIN)
                                .build());
        assertThat(recorded).contains("the token was rejected").doesNotContain("eyJ", "an-opaque-token");
    }

    private static ListAppender<ILoggingEvent> record(Logger logger) {
        var events = new ListAppender<ILoggingEvent>();
        events.list = new CopyOnWriteArrayList<>();
        events.start();
        logger.addAppender(events);
        return events;
    }

    private String routeAtNameServer(Metadata headers) {
        var method = MessagingServiceGrpc.getQueryRouteMethod();
        Row row = Objects.requireNonNull(RpcAuthorizationMatrixTest.rows().get(method.getFullMethodName()));
        return authorizationOutcome(channel(cluster.namesrv().clientAddress()), method, row.request(), headers);
    }

    @Test
    void tokenFromAnotherMachineNeedsTlsAlsoThroughANameServer() {
        Supplier<Metadata> remote = () -> {
            Metadata headers = headers(provider.token("first"));
            headers.put(ClientHeaders.REMOTE, "true");
            return headers;
        };

        assertThat(adminOutcome(leader(), remote.get())).isEqualTo("UNAUTHENTICATED");
        await().until(() -> routeAtNameServer(remote.get()), "UNAUTHORIZED"::equals);
        assertThatThrownBy(() -> cluster.clientBuilder()
                        .endpoints("mq.invalid")
                        .token(() -> "a")
                        .build())
                .hasMessageContaining("only over TLS");
    }

    @Test
    void tokenHasOnlyThePermissionsOfItsUser() {
        String token = provider.token("visitor");
        try (ArgosyClient client =
                        cluster.clientBuilder().tlsInsecure().token(() -> token).build();
                Producer producer = client.producer().build()) {
            assertThatThrownBy(() -> producer.send(Message.of(TOPIC, new byte[1])))
                    .hasMessageContaining("user 'guest'");
        }
    }

    @Test
    void clusterWithoutAnIssuerOffersNoTokensAndSaysSo() throws Exception {
        settings.clearTokenIssuers().getUsersBuilderList().forEach(User.Builder::clearLoginRules);
        stored.replace(settings.build());
        String token = provider.token("first");

        assertThat(kafkaOutcome(leader(), token)).isEqualTo("UNSUPPORTED_SASL_MECHANISM");
        try (ArgosyClient client = cluster.clientBuilder().token(() -> token).build()) {
            assertThatThrownBy(() -> client.queues(TOPIC)).hasMessageContaining("the cluster has no token issuer");
        }
    }

    @Test
    void argosyClientMovesItsStreamsToANewTokenOfANewKeyWithoutLosingOrder(@TempDir Path directory) throws Exception {
        createTopic("renewed");
        Path file = Files.writeString(directory.resolve("token"), provider.token("first") + "\n");
        List<String> sent = new ArrayList<>();
        List<String> received = new ArrayList<>();
        List<CompletableFuture<?>> receipts = new ArrayList<>();
        Set<String> supplied = ConcurrentHashMap.newKeySet();
        Supplier<String> source = () -> {
            String token = ArgosyClient.readToken(file);
            supplied.add(token);
            return token;
        };
        try (ArgosyClient client = cluster.clientBuilder().token(source).build();
                Producer producer = client.producer().build();
                PullConsumer consumer = client.pullConsumer("readers").build()) {
            consumer.assign(client.queues("renewed").get(0), 0);
            Runnable step = () -> {
                for (int i = 0; i < 10; i++) {
                    sent.add("m" + sent.size());
                    receipts.add(producer.sendAsync(
                            Message.of("renewed", sent.get(sent.size() - 1).getBytes(UTF_8))));
                }
                consumer.poll(Duration.ofMillis(10))
                        .forEach(message -> received.add(new String(message.body(), UTF_8)));
            };
            await().pollInSameThread().until(() -> {
                step.run();
                return !received.isEmpty();
            });

            provider.rotateKey();
            Files.move(
                    Files.writeString(directory.resolve("next"), provider.token("second")),
                    file,
                    StandardCopyOption.ATOMIC_MOVE);
            await().pollInSameThread().until(() -> {
                step.run();
                return supplied.size() == 2;
            });
            int switchedAt = sent.size();
            await().pollInSameThread().until(() -> {
                step.run();
                return received.size() > switchedAt + 100;
            });
            removeFirstRule();
            step.run();

            receipts.forEach(CompletableFuture::join);
            await().pollInSameThread().until(() -> {
                consumer.poll(Duration.ofMillis(50))
                        .forEach(message -> received.add(new String(message.body(), UTF_8)));
                return received.size() >= sent.size();
            });
        }
        assertThat(received).isEqualTo(sent);
    }

    @Test
    void removedRuleEndsStreamsLongPollsAndKafkaConnections() throws Exception {
        createTopic("revoked");
        String token = provider.token("first");
        var receive = ReceiveMessageRequest.newBuilder()
                .setGroup(ClientRequests.GROUP)
                .setBatchSize(1)
                .setInvisibleDuration(seconds(10))
                .setLongPollingTimeout(seconds(30));
        receive.getMessageQueueBuilder().getTopicBuilder().setName("revoked");
        try (ArgosyClient client = cluster.clientBuilder().token(() -> token).build();
                Producer producer = client.producer().build();
                PullConsumer consumer = client.pullConsumer("readers").build();
                var kafka = new KafkaTestClient(follower().port())) {
            var longPoll = MessagingServiceGrpc.newBlockingStub(channel(follower()))
                    .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers(token)))
                    .receiveMessage(receive.build());
            // The connection has delivered the long poll once this later call has its response.
            assertThat(adminOutcome(follower(), headers(token))).isEqualTo(ACCEPTED);
            assertThat(kafka.presentToken(token).errorCode()).isZero();
            producer.send(Message.of(TOPIC, new byte[1]));
            consumer.assign(client.queues(TOPIC).get(0), 0);
            await().pollInSameThread()
                    .until(() -> !consumer.poll(Duration.ofMillis(50)).isEmpty());

            removeFirstRule();

            assertThatThrownBy(() -> producer.send(Message.of(TOPIC, new byte[1])))
                    .hasMessageContaining("no login rule matches");
            assertThat(longPoll.next().getStatus().getMessage()).endsWith("the credential is no longer valid");
            assertThat(kafka.isClosedByBroker()).isTrue();
            await().pollInSameThread()
                    .untilAsserted(() -> assertThatThrownBy(() -> consumer.poll(Duration.ofMillis(50)))
                            .hasMessageContaining("no login rule matches"));
        }
    }

    @Test
    void kafkaSessionLastsAsLongAsItsNewestToken() throws Exception {
        try (var kafka = new KafkaTestClient(leader().port())) {
            assertThat(kafka.presentToken(provider.token("first", Instant.parse("2200-01-01T00:00:00Z")))
                            .sessionLifetimeMs())
                    .isGreaterThan(Duration.ofDays(365).toMillis());
            // Each login has its own limits on requests and bytes.
            for (int i = 0; i < 10; i++) {
                String large = provider.sign(provider.claims("second").claim("groups", "x".repeat(5_000)));
                assertThat(kafka.presentToken(large, "user=shop", "logicalCluster=a")
                                .sessionLifetimeMs())
                        .isBetween(3_000_000L, 3_660_000L);
            }
            removeFirstRule();

            MetadataResponseData metadata = kafka.call(new MetadataRequestData(), 12);
            assertThat(metadata.brokers()).isNotEmpty();
            assertThatThrownBy(() -> kafka.presentToken(provider.token("visitor")))
                    .as("another user")
                    .isInstanceOf(UncheckedIOException.class);
        }
    }

    /** An authorization error would be fatal for the application, but after a disconnect it logs in again. */
    @Test
    void kafkaConnectionIsClosedWhenItsTokenExpires(@TempDir Path directory) throws Exception {
        try (LocalCluster own = LocalCluster.start(directory, 1);
                var kafka = new KafkaTestClient(own.broker(1).clientAddress().port())) {
            new ClusterSettingsFixture(own).replace(settings.build());
            assertThat(kafka.presentToken(provider.token("first")).errorCode()).isZero();

            Logger logger = (Logger) LoggerFactory.getLogger("io.argosy.broker.protocol.kafka");
            var logs = record(logger);

            own.advanceTime(Duration.ofMinutes(62));

            assertThat(kafka.isClosedByBroker()).isTrue();
            logger.detachAppender(logs);
            assertThat(logs.list)
                    .as("an idle connection is no fault")
                    .noneMatch(event -> event.getFormattedMessage().contains("expired"));
        }
    }

    @Test
    void brokerStartsAndAcceptsTokensAndSecretsWhileTheProviderIsDown() {
        int id = cluster.awaitLeader() % 3 + 1;
        provider.down = true;
        try {
            cluster.stopBroker(id);
            cluster.startBroker(id);
            HostPort broker = cluster.broker(id).clientAddress();

            await().ignoreException(UncheckedIOException.class)
                    .until(() -> kafkaOutcome(broker, provider.token("first")), ACCEPTED::equals);
            new KafkaTestClient(broker.port()).logIn("shop", "secret").close();
            String unknownKey = FakeIdentityProvider.sign(provider.claims("first"), FakeIdentityProvider.newKey());
            assertThat(adminOutcome(broker, headers(unknownKey))).isEqualTo("UNAVAILABLE");
            var admin = AdminGrpc.newBlockingStub(channel(broker))
                    .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers(unknownKey)));
            assertThatThrownBy(() -> admin.describeCaller(DescribeCallerRequest.getDefaultInstance()))
                    .extracting(failure -> requireNonNull(Status.trailersFromThrowable(failure))
                            .get(ErrorReasons.TRAILER))
                    .isEqualTo("TOKEN_UNCHECKED");
            assertThatThrownBy(() -> kafkaOutcome(broker, unknownKey))
                    .as("a retriable disconnect")
                    .isInstanceOf(UncheckedIOException.class);
        } finally {
            provider.down = false;
        }
    }

    @Test
    void followerThatCannotApplyARemovedRuleStopsAcceptingTokens() throws Exception {
        int leader = cluster.awaitLeader();
        Broker follower = cluster.broker(leader % 3 + 1);
        String token = provider.token("first");
        CompletableFuture<Void> resumed = new CompletableFuture<>();
        follower.leader().state().machine().onApplied(entries -> resumed.join());
        try {
            for (String topic : List.of("applied-last", "not-applied")) {
                assertOk(cluster.admin(leader)
                        .createTopic(
                                CreateTopicRequest.newBuilder().setName(topic).build())
                        .getStatus());
            }

            await().until(() -> adminOutcome(follower.clientAddress(), headers(token)), "UNAVAILABLE"::equals);
            String endpoints =
                    follower.clientAddress() + "," + cluster.broker(leader).clientAddress();
            try (ArgosyClient client = cluster.clientBuilder()
                    .endpoints(endpoints)
                    .token(() -> token)
                    .build()) {
                assertThat(client.queues(TOPIC))
                        .as("the route, from the other endpoint")
                        .hasSize(1);
            }
        } finally {
            resumed.complete(null);
        }
        awaitKeys();
    }

    @Test
    void auditLogNamesThePersonBehindAForwardedChange() throws Exception {
        String token = provider.sign(
                provider.claims("first").claim("email", "anna@example.com").claim("email_verified", true));
        Logger audit = (Logger) LoggerFactory.getLogger("audit");
        audit.setLevel(Level.INFO);
        var lines = record(audit);

        assertOk(AdminGrpc.newBlockingStub(channel(follower()))
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers(token)))
                .createTopic(CreateTopicRequest.newBuilder().setName("audited").build())
                .getStatus());

        await().untilAsserted(() -> assertThat(cluster.admin(1)
                        .listChanges(ListChangesRequest.getDefaultInstance())
                        .getChangesList())
                .map(change -> change.getNote())
                .filteredOn(note -> note.getResource().equals("topic:audited"))
                .map(note -> note.getBy().getUser() + " " + note.getBy().getPerson() + " "
                        + note.getBy().getSubject())
                .containsExactly("shop anna@example.com first"));
        audit.detachAppender(lines);
        audit.setLevel(null);
        assertThat(lines.list)
                .map(ILoggingEvent::getFormattedMessage)
                .anyMatch(line -> line.contains("user=shop person=anna@example.com subject=first address="));
    }

    @Test
    void issuerAndTheRemovalOfARuleReachOtherBrokerGroups(@TempDir Path directory) throws Exception {
        try (LocalCluster own = LocalCluster.start(directory, 1)) {
            HostPort other = own.startGroup("g2", LocalCluster.freeAddresses()).clientAddress();
            var home = new ClusterSettingsFixture(own);
            String token = provider.token("first");
            home.replace(settings.build());
            await().until(() -> adminOutcome(other, headers(token)), ACCEPTED::equals);

            settings.getUsersBuilder(0).removeLoginRules(0);
            home.replace(settings.build());

            await().until(() -> adminOutcome(other, headers(token)), "UNAUTHENTICATED"::equals);
        }
    }

    @Test
    void issuerOptionsNeedTheirFeatureLevel(@TempDir Path directory) throws Exception {
        try (LocalCluster old = LocalCluster.startAtFeatureLevel(directory, 22)) {
            for (TokenIssuer.Builder issuer : List.of(
                    provider.issuer().toBuilder().addClients(CLIENT),
                    provider.issuer().toBuilder().addAliases(ALIAS),
                    provider.issuer().toBuilder().setSubjectClaim("client_id"),
                    provider.issuer().toBuilder().setKeysUrl(provider.url() + "/keys"))) {
                var request = AccessSettings.replaceRequest(
                        settings.setTokenIssuers(0, issuer).build(), 1);

                assertThat(old.admin(1).replaceSettings(request).getStatus().getMessage())
                        .contains("23");
            }
            var plain = AccessSettings.replaceRequest(
                    settings.setTokenIssuers(0, provider.issuer()).build(), 1);
            assertOk(old.admin(1).replaceSettings(plain).getStatus());
        }
    }

    @Test
    void issuerNeedsItsFeatureLevel(@TempDir Path directory) throws Exception {
        try (LocalCluster old = LocalCluster.startAtFeatureLevel(directory, 21)) {
            assertThat(old.admin(1)
                            .replaceSettings(AccessSettings.replaceRequest(settings.build(), 1))
                            .getStatus()
                            .getMessage())
                    .contains("22");
        }
    }
}
