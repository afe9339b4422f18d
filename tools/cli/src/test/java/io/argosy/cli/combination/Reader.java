package io.argosy.cli.combination;

import static org.apache.kafka.common.IsolationLevel.READ_COMMITTED;
import static org.apache.kafka.common.IsolationLevel.READ_UNCOMMITTED;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.random.RandomGenerator;

/** One way of reading the topic, which must agree with the model after every operation. A new feature adds a row to {@link #ALL}. */
record Reader(String name, Check check) {

    interface Check {
        void verify(Scenario scenario, RandomGenerator random) throws Exception;
    }

    static final List<Reader> ALL = List.of(
            ofTopic(
                    "Kafka consumer, read_committed",
                    (scenario, random) -> ClientReaders.fetch(scenario, random, READ_COMMITTED)),
            ofTopic(
                    "Kafka consumer, read_uncommitted",
                    (scenario, random) -> ClientReaders.fetch(scenario, random, READ_UNCOMMITTED)),
            ofTopic(
                    "Kafka lookup by time, read_committed",
                    (scenario, random) -> ClientReaders.listOffsets(scenario, random, READ_COMMITTED)),
            ofTopic(
                    "Kafka lookup by time, read_uncommitted",
                    (scenario, random) -> ClientReaders.listOffsets(scenario, random, READ_UNCOMMITTED)),
            new Reader("journal", ClientReaders::fetchJournal),
            new Reader("payments", (scenario, random) -> scenario.payments.verify()),
            new Reader("reminders", (scenario, random) -> scenario.reminders.verify()),
            new Reader("imported topic", (scenario, random) -> scenario.migrated.verify(random)),
            new Reader("Kafka clients of the spread topic", (scenario, random) -> scenario.spread.verifyPartitions()),
            new Reader("Kafka consumer of all dead letters", (scenario, random) -> scenario.spread.verifyDeadLetters()),
            new Reader(
                    "dead letters of the share group", (scenario, random) -> scenario.shareGroup.verifyDeadLetters()),
            ofTopic("Argosy pull consumer", ClientReaders::pullWithArgosy),
            ofTopic("Kafka consumer on a follower", FollowerReaders::fetch),
            ofTopic("Argosy pull consumer on a follower", FollowerReaders::pull),
            ofTopic("gRPC consumer", ClientReaders::receiveWithGrpc),
            ofTopic("remoting consumer", ClientReaders::pullWithRemoting),
            ofTopic("remoting consumer with a filter", ClientReaders::pullWithFilter),
            ofTopic("remoting consumer on a follower", FollowerReaders::pullWithRemoting),
            new Reader("SCRAM login", (scenario, random) -> scenario.scramUser.verify(random)),
            new Reader("plaintext peers", AdminReaders::plaintextPeers),
            ofTopic("committed offsets and lag", AdminReaders::offsetsAndLag),
            ofTopic(
                    "queue list",
                    (scenario, random) ->
                            assertThat(scenario.queueList()).isNotEmpty().isEqualTo(scenario.initialQueueList)),
            ofTopic("listing", AdminReaders::list),
            new Reader("search by key", AdminReaders::searchByKey),
            new Reader("search by ID", AdminReaders::searchById),
            ofTopic("export", AdminReaders::export));

    /** Returns a reader that pauses while the topic is deleted. */
    private static Reader ofTopic(String name, Check check) {
        return new Reader(name, (scenario, random) -> {
            if (!scenario.model.isDeleted) {
                check.verify(scenario, random);
            }
        });
    }
}
