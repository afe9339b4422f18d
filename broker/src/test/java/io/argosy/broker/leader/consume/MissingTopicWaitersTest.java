package io.argosy.broker.leader.consume;

import static io.argosy.broker.leader.consume.ConsumingFixture.receiveRequest;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.consume.ConsumingFixture.Sink;
import io.argosy.broker.leader.leases.ConsumeConfig;
import io.argosy.proto.v2.Code;
import org.junit.jupiter.api.Test;

/** Consumers that start before the first message of a topic that it will create. */
class MissingTopicWaitersTest {

    private final ConsumingFixture f = new ConsumingFixture(ConsumeConfig.DEFAULT.withAutoCreateTopics(true));

    MissingTopicWaitersTest() {
        f.deleteTopic();
    }

    @Test
    void receiveLongPollsUntilTheTopicExists() {
        Sink waiting = f.call("c1", receiveRequest("g"));
        assertThat(waiting.hasResponse()).isFalse();

        f.createTopic();
        f.publish(0, 1);

        assertThat(waiting.ids()).containsExactly("M0-0");
    }

    @Test
    void pollTimeoutReportsTheMissingTopic() {
        Sink waiting = f.call("c1", receiveRequest("g"));

        f.advanceTime(5100);

        assertThat(waiting.receiveStatusCode()).isEqualTo(Code.MESSAGE_NOT_FOUND);
        assertThat(waiting.receiveStatusMessage()).contains("there is no topic topic yet");
    }

    @Test
    void waitingForTheTopicIsPartOfThePollingTime() {
        Sink waiting = f.call("c1", receiveRequest("g"));
        f.advanceTime(3000);
        f.createTopic();

        f.advanceTime(2100);

        assertThat(waiting.receiveStatusCode()).isEqualTo(Code.MESSAGE_NOT_FOUND);
    }

    @Test
    void cancellingAfterTheWaitHasEndedChangesNothing() {
        Sink tired = f.call("c1", receiveRequest("g"));
        f.advanceTime(5100);
        tired.cancel();
        f.loop.runUntilIdle();

        Sink served = f.call("c1", receiveRequest("g"));
        f.createTopic();
        served.cancel();
        f.loop.runUntilIdle();

        assertThat(f.call("c2", receiveRequest("g")).hasResponse()).isFalse();
    }

    @Test
    void cancelledWaiterGetsNoResponseAndUsesNoCapacity() {
        ConsumingFixture small = new ConsumingFixture(new ConsumeConfig(1000, 1000, 10, 1, true));
        small.deleteTopic();
        small.call("c1", receiveRequest("g")).cancel();
        small.loop.runUntilIdle();

        Sink next = small.call("c2", receiveRequest("g"));

        assertThat(next.hasResponse()).isFalse();
        assertThat(small.call("c3", receiveRequest("g")).receiveStatusCode()).isEqualTo(Code.TOO_MANY_REQUESTS);
    }
}
