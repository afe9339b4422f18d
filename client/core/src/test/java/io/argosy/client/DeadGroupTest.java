package io.argosy.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.argosy.client.internal.queues.AssignedTopicRouteWatcher;
import io.argosy.client.sim.SimulatedGroup;
import io.argosy.client.sim.SimulatedHost;
import io.argosy.client.sim.StoredLog;
import io.argosy.proto.v1.CallsGrpc;
import io.argosy.proto.v1.ClusterGrpc;
import io.argosy.proto.v1.DescribeClusterResponse;
import io.argosy.proto.v1.GroupView;
import io.argosy.proto.v1.SendTogetherResponse;
import io.argosy.proto.v1.StoredPlace;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.ReceiveMessageResponse;
import io.argosy.proto.v2.Status;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.bulk.ProduceFetchRpcDescriptors;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A topic in two broker groups, one of which dies or leaves. */
final class DeadGroupTest extends SimulationFixture {

    private final SimulatedGroup firstGroup = cluster.createBrokerGroup("g1", 1);
    private final SimulatedGroup secondGroup = cluster.createBrokerGroup("g2", 1);

    private static List<String> brokerGroupsOf(List<CompletableFuture<SendReceipt>> sends) {
        return sends.stream()
                .map(send -> send.join().queue().group())
                .distinct()
                .toList();
    }

    private ArgosyClient client;
    private Producer producer;

    @BeforeEach
    void connectProducer() {
        client = connect("g1-1;g2-1", 4);
        producer = client.producer().buffer(1 << 20, Duration.ZERO).build();
    }

    @Test
    void messagesWithoutAFixedQueueFailOverUntilTheBrokerGroupRecovers() {
        assertThat(brokerGroupsOf(sendMessagesAndAwait())).containsExactlyInAnyOrder("g1", "g2");

        firstGroup.hosts().get(0).kill();
        time.advance(Duration.ofSeconds(1));
        assertThat(brokerGroupsOf(sendMessagesAndAwait())).containsExactly("g2");

        firstGroup.hosts().get(0).start();
        time.advance(Duration.ofSeconds(3));
        assertThat(brokerGroupsOf(sendMessagesAndAwait())).containsExactlyInAnyOrder("g1", "g2");
        assertThat(secondGroup.log().queueMessages("t", 0)).isNotEmpty();
    }

    @Test
    void inFlightMessagesFailOverToAnotherBrokerGroupAfterTwoSecondsWithTheSameIds() {
        sendMessagesAndAwait();
        List<String> seenByFirst = new ArrayList<>();
        failingHost().registerMethod(ProduceFetchRpcDescriptors.SERVER_SIDE_PRODUCE_METHOD, responses -> request -> {
            for (var range : request.batches()) {
                ByteBuffer bytes = ByteBuffer.wrap(request.bytes(), range.offset(), range.sizeBytes());
                var checked = (CompactBatch.CheckResult.Valid) CompactBatch.check(bytes.slice());
                seenByFirst.add(checked.batch().messageId(0));
            }
        });
        failingHost().kill(); // Ends the open stream.
        failingHost().start();
        time.advance(Duration.ofSeconds(2));
        List<CompletableFuture<SendReceipt>> sends = startSends(DeadGroupTest::normalMessage);
        failingHost().kill();

        assertThat(time.awaitWithin(Duration.ofSeconds(1), () -> areAllDone(sends)))
                .isFalse();
        assertWithin(Duration.ofMillis(1_500), () -> areAllDone(sends));
        assertThat(brokerGroupsOf(sends)).containsExactly("g2");
        assertThat(messageIdsOf(sends)).doesNotHaveDuplicates().containsAll(seenByFirst);
        assertThat(seenByFirst).isNotEmpty();
        assertThat(storedMessages(secondGroup)).containsAll(messageIdsOf(sends)).doesNotHaveDuplicates();
    }

    @Test
    void noSendFailsWhenABrokerGroupLosesPower() {
        sendMessagesAndAwait();
        failingHost().freeze();

        List<CompletableFuture<SendReceipt>> sends = startSends(DeadGroupTest::normalMessage);
        sends.addAll(startSends(DeadGroupTest::delayedMessage));

        assertWithin(Duration.ofSeconds(15), () -> areAllDone(sends));
        assertThat(brokerGroupsOf(sends)).containsExactly("g2");
    }

    @Test
    void slowBrokerGroupCausesNoFailover() {
        sendMessagesAndAwait();
        failingHost().freeze();
        List<CompletableFuture<SendReceipt>> sends = startSends(DeadGroupTest::normalMessage);
        time.advance(Duration.ofSeconds(7));
        failingHost().thaw();

        assertWithin(Duration.ofSeconds(5), () -> areAllDone(sends));
        assertThat(brokerGroupsOf(sends)).contains("g1");
        assertThat(storedMessages(firstGroup)).doesNotContainAnyElementsOf(storedMessages(secondGroup));
    }

    @Test
    void outageShorterThanTwoSecondsCausesNoFailover() {
        sendMessagesAndAwait();
        failingHost().freeze();
        List<CompletableFuture<SendReceipt>> sends = startSends(DeadGroupTest::normalMessage);
        failingHost().kill();
        failingHost().start();

        assertWithin(Duration.ofSeconds(5), () -> areAllDone(sends));
        assertThat(brokerGroupsOf(sends)).containsExactlyInAnyOrder("g1", "g2");
    }

    @Test
    void delayedMessagesFailOverButMessagesWithAFixedQueueWait() {
        sendMessagesAndAwait();
        failingHost().freeze();
        var batched = producer.sendAsync(normalMessage(0).queueIndex(0).build());
        var single = producer.sendAsync(delayedMessage(0).queueIndex(0).build());
        List<CompletableFuture<SendReceipt>> sends = startSends(DeadGroupTest::delayedMessage);
        sends.addAll(startSends(DeadGroupTest::normalMessage));
        failingHost().kill();

        assertWithin(Duration.ofSeconds(3), () -> areAllDone(sends));
        assertThat(brokerGroupsOf(sends)).containsExactly("g2");
        assertThat(secondGroup.sendLog().storedMessages()).hasSize(40);
        assertThat(List.of(batched, single)).noneMatch(CompletableFuture::isDone);

        failingHost().start();
        assertThat(time.await(batched).queue()).isEqualTo(new QueueRef("t", "g1", 0));
        assertThat(time.await(single).queue()).isEqualTo(new QueueRef("t", "g1", 0));
    }

    @Test
    void priorityMessagesFailOver() {
        sendMessagesAndAwait();
        failingHost().freeze();
        var sends = startSends(number -> normalMessage(number).priority(number % 5));
        failingHost().kill();

        assertWithin(Duration.ofSeconds(5), () -> areAllDone(sends));
        assertThat(brokerGroupsOf(sends)).containsExactly("g2");
    }

    @Test
    void chosenIdAlwaysGoesToTheSameBrokerGroup() {
        producer =
                client.producer().name("relay").buffer(1 << 20, Duration.ZERO).build();
        var first = startSends(number -> normalMessage(number).id("id" + number));
        assertWithin(Duration.ofSeconds(5), () -> areAllDone(first));
        // The simulated brokers ignore the name, as older brokers do.
        assertThatThrownBy(first.get(0)::join).hasMessageContaining("does not support named producers");

        failingHost().kill();
        var second = startSends(number -> normalMessage(number).id("id" + number));
        assertThat(time.awaitWithin(Duration.ofSeconds(15), () -> areAllDone(second)))
                .isFalse();
        failingHost().start();
        assertWithin(Duration.ofSeconds(10), () -> areAllDone(second));
        assertThat(individualIds(firstGroup)).isNotEmpty().doesNotContainAnyElementsOf(individualIds(secondGroup));
    }

    private static List<String> individualIds(SimulatedGroup group) {
        return group.sendLog().storedMessages().stream()
                .map(message -> message.getSystemProperties().getMessageId())
                .toList();
    }

    @Test
    void readOnlyQueuesAreUsedAgainOnceTheyBecomeWritable() {
        List<CompletableFuture<SendReceipt>> sends = sendMessagesAndAwait();
        cluster.setDraining(firstGroup);
        time.advance(Duration.ofSeconds(31));
        assertThat(brokerGroupsOf(sendMessagesAndAwait())).containsExactly("g2");
        cluster.setDraining();
        time.advance(Duration.ofSeconds(31));

        sends.addAll(sendMessagesAndAwait());

        assertThat(messageIdsOf(sends.stream()
                        .filter(send -> send.join().queue().group().equals("g1"))
                        .toList()))
                .containsExactlyInAnyOrderElementsOf(storedMessages(firstGroup));
    }

    @Test
    void atomicSendGoesToAnAvailableWritableGroup() {
        serveAtomicSends(firstGroup, () -> Code.OK);
        serveAtomicSends(secondGroup, () -> Code.OK);
        assertThat(sendAtomically()).isEqualTo("g1");

        cluster.setDraining(firstGroup);
        time.advance(Duration.ofSeconds(31));
        assertThat(sendAtomically()).isEqualTo("g2");

        cluster.setDraining();
        time.advance(Duration.ofSeconds(31));
        failingHost().kill();
        time.advance(Duration.ofSeconds(1));
        assertThat(sendAtomically()).isEqualTo("g2");
    }

    @ParameterizedTest
    @CsvSource({
        "PROXY_TIMEOUT, FORBIDDEN, true",
        "PROXY_TIMEOUT, INVALID_RECEIPT_HANDLE, false",
        "HA_NOT_AVAILABLE, FORBIDDEN, false"
    })
    void rejectedAtomicSendRetryHasAnUnknownOutcomeIfTheFirstAttemptMayBeStored(
            Code before, Code then, boolean unknown) {
        serveAtomicSends(firstGroup, List.of(before, then).iterator()::next);

        assertThatThrownBy(this::sendAtomically)
                .hasRootCauseInstanceOf(unknown ? ArgosyException.UnknownOutcome.class : ArgosyException.Refused.class)
                .hasMessageContaining(then.name());
    }

    @Test
    void atomicSendRetryRejectedForAStaleReceiptHandleHasAnUnknownOutcome() {
        AtomicReference<Code> code = new AtomicReference<>(Code.PROXY_TIMEOUT);
        serveAtomicSends(firstGroup, code::get);
        AtomicSend step = producer.atomicSend().add(Message.of("t", new byte[1]));
        CompletableFuture<?> lost = step.sendAsync();
        time.advance(Duration.ofSeconds(61));
        assertThat(lost).isCompletedExceptionally();

        code.set(Code.INVALID_RECEIPT_HANDLE);

        assertThatThrownBy(() -> time.await(step.sendAsync()))
                .hasRootCauseInstanceOf(ArgosyException.UnknownOutcome.class);
    }

    private static void serveAtomicSends(SimulatedGroup group, Supplier<Code> codes) {
        group.hosts().get(0).registerUnaryMethod(CallsGrpc.getSendTogetherMethod(), request -> {
            Code code = codes.get();
            return SendTogetherResponse.newBuilder()
                    .setStatus(Status.newBuilder().setCode(code))
                    .addAllPlaces(code == Code.OK ? List.of(StoredPlace.getDefaultInstance()) : List.of())
                    .build();
        });
    }

    /** Makes the failing host respond to receives with the code, and returns their counter. */
    private AtomicInteger serveReceives(Code code) {
        AtomicInteger receives = new AtomicInteger();
        failingHost().registerUnaryMethod(MessagingServiceGrpc.getReceiveMessageMethod(), request -> {
            receives.incrementAndGet();
            return ReceiveMessageResponse.newBuilder()
                    .setStatus(Status.newBuilder().setCode(code))
                    .build();
        });
        return receives;
    }

    private String sendAtomically() {
        return time.await(producer.atomicSend().add(normalMessage(0).build()).sendAsync())
                .get(0)
                .queue()
                .group();
    }

    @Test
    void simpleConsumerTriesTheNextBrokerGroupAfterAnEmptyReceive() {
        time.await(producer.sendAsync(normalMessage(0).queueIndex(4).build()));
        SimpleConsumer consumer = client.simpleConsumer("c").subscribe("t").build();

        assertThat(time.await(consumer.startReceive(1, Duration.ofSeconds(10)).result))
                .hasSize(1);
    }

    @Test
    void pushConsumerStopsPollingARemovedBrokerGroupAndResumesOnItsReturn() {
        AtomicInteger receives = serveReceives(Code.MESSAGE_NOT_FOUND);
        client.pushConsumer("c")
                .subscribe("t")
                .listener(message -> ConsumeResult.SUCCESS)
                .build();
        time.advance(Duration.ofSeconds(1));

        cluster.remove(firstGroup);
        failingHost().kill();
        time.advance(Duration.ofSeconds(5));
        failingHost().start(); // Perhaps another program has the port by now.
        receives.set(0);
        time.advance(Duration.ofSeconds(5));
        assertThat(receives.get()).isZero();
        assertThat(client.link().isBrokerGroupDown("g1")).isTrue();

        cluster.add(firstGroup);
        time.advance(Duration.ofSeconds(31));
        assertThat(receives.get()).isPositive();
    }

    @Test
    void simpleConsumerSurvivesTopicNotFoundFromARemovedBrokerGroup() {
        time.await(producer.sendAsync(normalMessage(0).queueIndex(4).build()));
        serveReceives(Code.TOPIC_NOT_FOUND);
        SimpleConsumer consumer = client.simpleConsumer("c").subscribe("t").build();
        cluster.remove(firstGroup);

        assertThat(time.await(consumer.startReceive(1, Duration.ofSeconds(10)).result))
                .hasSize(1);
    }

    @Test
    void pushConsumerRefreshesTheRouteOnTopicNotFound() {
        AtomicInteger receives = serveReceives(Code.TOPIC_NOT_FOUND);
        cluster.remove(firstGroup);

        client.pushConsumer("c")
                .subscribe("t")
                .receivesPerGroup(1)
                .listener(message -> ConsumeResult.SUCCESS)
                .build();
        time.advance(Duration.ofSeconds(10));

        assertThat(receives.get()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void noSendFailsWhenABrokerGroupLosesItsMajority(boolean powerCut) {
        SimulatedGroup third = cluster.createBrokerGroup("g3", 3);
        time.advance(Duration.ofSeconds(31));
        assertThat(brokerGroupsOf(sendMessagesAndAwait())).contains("g3");

        third.hosts().subList(0, 2).forEach(powerCut ? SimulatedHost::freeze : SimulatedHost::kill);
        third.electLeader();
        List<CompletableFuture<SendReceipt>> sends = startSends(DeadGroupTest::normalMessage);
        sends.addAll(startSends(DeadGroupTest::delayedMessage));

        assertWithin(Duration.ofSeconds(powerCut ? 25 : 6), () -> areAllDone(sends));
        assertThat(brokerGroupsOf(sends)).doesNotContain("g3");

        third.hosts().subList(0, 2).forEach(powerCut ? SimulatedHost::thaw : SimulatedHost::start);
        third.electLeader();
        time.advance(Duration.ofSeconds(6));
        assertThat(brokerGroupsOf(sendMessagesAndAwait())).contains("g3");
    }

    @Test
    void slowElectionDoesNotMarkTheBrokerGroupAsDown() {
        SimulatedGroup third = cluster.createBrokerGroup("g3", 3);
        time.advance(Duration.ofSeconds(31));

        third.hosts().get(0).kill();
        third.setLeader(0);

        assertThat(time.awaitWithin(Duration.ofSeconds(8), () -> client.link().isBrokerGroupDown("g3")))
                .isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void pullOffsetsAreKeptOnlyIfTheSameBrokerGroupReturnsToTheRoute(boolean same) {
        Map<QueueRef, Long> begun = new HashMap<>();
        AssignedTopicRouteWatcher whole = new AssignedTopicRouteWatcher(
                client.link(), queue -> CompletableFuture.completedFuture(0L), begun::put, queue -> OptionalLong.of(7));
        time.advance(Duration.ofSeconds(6));
        whole.add("t", List.of(new QueueRef("t", "g1", 0)));
        cluster.remove(firstGroup);
        failingHost().kill();
        time.advance(Duration.ofSeconds(65));

        if (!same) {
            var group = GroupView.newBuilder().setName("g1").setGroupUuid(ByteString.copyFromUtf8("new"));
            var response = DescribeClusterResponse.newBuilder().addGroups(group).build();
            failingHost().registerUnaryMethod(ClusterGrpc.getDescribeClusterMethod(), request -> response);
        }
        failingHost().start();
        cluster.add(firstGroup);
        time.advance(Duration.ofSeconds(65));

        assertThat(begun).containsEntry(new QueueRef("t", "g1", 0), same ? 7L : 0L);
    }

    private SimulatedHost failingHost() {
        return firstGroup.hosts().get(0);
    }

    private static Message.Builder normalMessage(int number) {
        return Message.builder("t", Integer.toString(number).getBytes(UTF_8));
    }

    private static Message.Builder delayedMessage(int number) {
        return normalMessage(number).deliverAfter(Duration.ofHours(1));
    }

    private static boolean areAllDone(List<CompletableFuture<SendReceipt>> sends) {
        return sends.stream().allMatch(CompletableFuture::isDone);
    }

    private static List<String> messageIdsOf(List<CompletableFuture<SendReceipt>> sends) {
        return sends.stream().map(send -> send.join().messageId()).toList();
    }

    private static List<String> storedMessages(SimulatedGroup group) {
        return IntStream.range(0, 4)
                .mapToObj(queue -> group.log().queueMessages("t", queue))
                .flatMap(List::stream)
                .map(StoredLog.StoredMessage::messageId)
                .toList();
    }

    /** Takes 0.4 s. */
    private List<CompletableFuture<SendReceipt>> startSends(IntFunction<Message.Builder> message) {
        List<CompletableFuture<SendReceipt>> sends = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            sends.add(producer.sendAsync(message.apply(i).build()));
            time.advance(Duration.ofMillis(10));
        }
        return sends;
    }

    private List<CompletableFuture<SendReceipt>> sendMessagesAndAwait() {
        List<CompletableFuture<SendReceipt>> sends = startSends(DeadGroupTest::normalMessage);
        assertWithin(Duration.ofSeconds(5), () -> areAllDone(sends));
        return sends;
    }
}
