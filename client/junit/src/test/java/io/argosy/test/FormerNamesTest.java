package io.argosy.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyAdmin;
import io.argosy.client.ArgosyClient;
import io.argosy.client.GroupOptions;
import io.argosy.client.GroupOptions.IfAllFail;
import io.argosy.client.Message;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.client.QueuesChanged;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** An application that uses the deprecated names of the Java API still compiles and works. */
@ArgosyTest(own = true)
@SuppressWarnings("deprecation")
final class FormerNamesTest {

    private static final Duration MINUTE = Duration.ofMinutes(1);

    @Test
    void deprecatedNamesHaveTheEffectOfTheirReplacements(ArgosyCluster cluster) {
        try (ArgosyClient client =
                cluster.client().requestTimeout(MINUTE).tlsToAnybody().build()) {
            ArgosyAdmin admin = client.admin();
            for (IfAllFail policy : List.of(IfAllFail.GO_ON, IfAllFail.CONTINUE)) {
                admin.createGroup(policy.name(), new GroupOptions().ifAllFail(policy));
                assertThat(admin.describeGroup(policy.name())
                                .orElseThrow()
                                .settings()
                                .waitsIfAllFail())
                        .isFalse();
            }

            var producer = client.producer().build();
            producer.together().add(Message.of("in", new byte[1])).sendAsync().join();
            SimpleConsumer consumer =
                    client.simpleConsumer("simple").subscribe("in").build();
            ReceivedMessage input = await().atMost(MINUTE)
                    .until(() -> consumer.receive(1, MINUTE), all -> !all.isEmpty())
                    .get(0);
            producer.together()
                    .acknowledge("simple", input)
                    .add(Message.of("out", new byte[1]))
                    .send();
            assertThat(admin.seekToBeginning("simple", "in").again()).isEqualTo(1);

            Set<QueueRef> assigned = new HashSet<>();
            PullConsumer puller = client.pullConsumer("pull")
                    .sharing(PullConsumer.Sharing.RANGE)
                    .queuesChanged(new QueuesChanged() {
                        @Override
                        public void assigned(Set<QueueRef> queues) {
                            assigned.addAll(queues);
                        }
                    })
                    .build();
            puller.subscribe("out");
            await().atMost(MINUTE)
                    .pollInSameThread()
                    .until(() -> !puller.poll(Duration.ofSeconds(1)).isEmpty());
            assertThat(assigned).isEqualTo(puller.assigned());
        }
        cluster.pass(MINUTE);
        cluster.replicas().pass(MINUTE);
        assertThat(cluster.replicas().passed()).hasMinutes(2);
    }
}
