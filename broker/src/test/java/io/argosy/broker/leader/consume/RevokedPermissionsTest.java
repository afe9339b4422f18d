package io.argosy.broker.leader.consume;

import static io.argosy.broker.leader.consume.ConsumingFixture.pushRequest;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.consume.ConsumingFixture.Sink;
import io.argosy.broker.state.command.TopicPermission;
import io.argosy.proto.v2.Code;
import org.junit.jupiter.api.Test;

/** A long poll returns no messages after the consumer's permission is revoked or the topic was closed to reads. */
class RevokedPermissionsTest {

    private final ConsumingFixture f = new ConsumingFixture();

    @Test
    void waitingReceiveIsRejectedAndTheMessageStaysAvailable() {
        Sink waits = f.call("c1", pushRequest("g"));
        f.permissionsRevoked = true;
        f.publish(0, 1);

        assertThat(waits.receiveStatusCode()).isEqualTo(Code.FORBIDDEN);
        f.permissionsRevoked = false;
        Sink other = f.call("c2", pushRequest("g"));
        assertThat(other.ids()).hasSize(1);
        assertThat(other.deliveryAttempt(0)).isEqualTo(1);
    }

    @Test
    void waitingConsumersGetNothingFromATopicThatWasClosedMeanwhile() {
        Sink receive = f.call("c1", pushRequest("other"));
        Sink pull = f.pull(0, 0);
        f.topicPermission = TopicPermission.WRITE;
        f.publish(0, 1);

        assertThat(receive.receiveStatusCode()).isEqualTo(Code.FORBIDDEN);
        assertThat(pull.pullStatus().getMessage()).contains("gives no messages");
    }

    @Test
    void waitingPullIsRejected() {
        Sink waits = f.pull(0, 0);
        assertThat(waits.hasResponse()).isFalse();
        f.permissionsRevoked = true;
        f.publish(0, 1);

        assertThat(waits.pullStatus().getCode()).isEqualTo(Code.FORBIDDEN);
    }
}
