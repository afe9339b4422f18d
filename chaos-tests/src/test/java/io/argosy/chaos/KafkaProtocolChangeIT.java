package io.argosy.chaos;

import static org.apache.kafka.clients.consumer.GroupProtocol.CLASSIC;
import static org.apache.kafka.clients.consumer.GroupProtocol.CONSUMER;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.chaos.KafkaGroupWorkload.Member;
import io.argosy.wire.testing.LongRun;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.GroupProtocol;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Changes the {@code group.protocol} of a running application, one instance at a time. */
@ExtendWith(SharedCluster.class)
class KafkaProtocolChangeIT {
    private static final int INSTANCES = 3;

    @Test
    void eachProtocolResumesAtTheOffsetOfTheOther(TestCluster cluster) throws Exception {
        String servers = KafkaTopics.bootstrapServers(cluster);
        String name = "protocol-restart";
        KafkaTopics.create(servers, name, 1);
        for (GroupProtocol protocol : List.of(CLASSIC, CONSUMER, CLASSIC)) {
            KafkaTopics.send(servers, name, protocol.name);
            try (var member = KafkaTopics.newMember(servers, name, protocol, Map.of())) {
                member.subscribe(List.of(name));
                assertThat(member.poll(Duration.ofMinutes(1)))
                        .extracting(ConsumerRecord::value)
                        .containsExactly(protocol.name);
                member.commitSync();
            }
        }
    }

    @Test
    @LongRun
    void rollingChangeToTheConsumerProtocolAndBackLosesNoRecord(TestCluster cluster) throws Exception {
        try (var workload = new KafkaGroupWorkload(cluster, "protocol-change", 6)) {
            List<Member> original = Stream.generate(() -> workload.startMember(CLASSIC))
                    .limit(INSTANCES)
                    .toList();
            workload.awaitBalance(original);

            List<Member> upgraded = replace(workload, original, CONSUMER);
            replace(workload, upgraded, CLASSIC);

            workload.finish();
        }
    }

    /** Starts each new instance before it stops an old one, and returns the new instances. */
    private static List<Member> replace(KafkaGroupWorkload workload, List<Member> old, GroupProtocol protocol) {
        List<Member> replacements = new ArrayList<>();
        for (Member member : old) {
            replacements.add(workload.startMember(protocol));
            workload.awaitProgress();
            assertThat(replacements)
                    .as("members that wait for those of the other protocol to leave")
                    .allMatch(waiting -> waiting.partitionCount() == 0);
            member.stop();
        }
        workload.awaitBalance(replacements);
        workload.awaitProgress();
        return replacements;
    }
}
