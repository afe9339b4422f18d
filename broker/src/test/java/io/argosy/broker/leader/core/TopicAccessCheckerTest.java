package io.argosy.broker.leader.core;

import static io.argosy.broker.BrokerFixtures.ALLOW_ALL;
import static io.argosy.broker.BrokerFixtures.anonymousContext;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.TestSettings;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.core.TopicAccessChecker.Use;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.TopicPermission;
import io.argosy.broker.state.store.InMemoryStateStore;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class TopicAccessCheckerTest {

    private static final Caller CALLER = anonymousContext("c", "JAVA", "5", "", "grpc-java", 0);

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
    private final TopicAccessChecker topicAccess = new TopicAccessChecker(leader.topics, ALLOW_ALL);

    @BeforeEach
    void createTopic() {
        leader.commit(new CreateTopic(1, "orders", 4, CreateTopic.RETENTION_DEFAULT));
    }

    @Test
    void eachTopicPermissionAllowsItsOperations() {
        setTopicPermission(TopicPermission.WRITE);
        assertThat(topicAccess
                        .requireAuthorizedTopic(CALLER, Use.WRITE, "orders")
                        .name())
                .isEqualTo("orders");
        assertThat(accessError(Use.READ, "orders").code()).isEqualTo(ErrorCode.FORBIDDEN);
        assertThat(accessError(Use.READ, "orders").text())
                .isEqualTo("topic orders gives no messages: its permission is write");

        setTopicPermission(TopicPermission.READ);
        assertThat(topicAccess
                        .requireAuthorizedTopic(CALLER, Use.READ, "orders")
                        .name())
                .isEqualTo("orders");
        assertThat(accessError(Use.WRITE, "orders").code()).isEqualTo(ErrorCode.FORBIDDEN);
        assertThat(accessError(Use.WRITE, "orders").text())
                .isEqualTo("topic orders takes no messages: its permission is read");
    }

    @Test
    void unauthorizedCallerGetsTheSameErrorForDisabledAndMissingTopics() {
        setTopicPermission(TopicPermission.NONE);
        TopicAccessChecker denying = new TopicAccessChecker(leader.topics, (caller, action, resource, name) -> false);

        for (Use use : Use.values()) {
            BrokerError closed = catchThrowableOfType(
                    BrokerError.class, () -> denying.requireAuthorizedTopic(CALLER, use, "orders"));
            BrokerError missing =
                    catchThrowableOfType(BrokerError.class, () -> denying.requireAuthorizedTopic(CALLER, use, "other"));

            assertThat(closed.text()).isEqualTo(missing.text().replace("other", "orders"));
        }
    }

    @Test
    void receivedMessagesCanBeAckedWhileTheTopicIsDisabled() {
        setTopicPermission(TopicPermission.NONE);

        assertThat(topicAccess
                        .requireAuthorizedTopic(CALLER, Use.ACKNOWLEDGE, "orders")
                        .name())
                .isEqualTo("orders");
    }

    @Test
    void missingTopicCanBeCreatedIfItsNameIsValid() {
        assertThat(topicAccess.findAuthorizedTopic(CALLER, Use.WRITE, "new")).isEmpty();
        assertThat(accessError(Use.WRITE, "new").code()).isEqualTo(ErrorCode.TOPIC_NOT_FOUND);
        assertThat(accessError(Use.READ, "a b").code()).isEqualTo(ErrorCode.ILLEGAL_TOPIC);
        assertThat(accessError(Use.WRITE, "TBW102").code()).isEqualTo(ErrorCode.ILLEGAL_TOPIC);
    }

    private BrokerError accessError(Use use, String topic) {
        return catchThrowableOfType(BrokerError.class, () -> topicAccess.requireAuthorizedTopic(CALLER, use, topic));
    }

    private void setTopicPermission(TopicPermission permission) {
        leader.commit(new ConfigureTopic(
                1, "orders", TestSettings.topic(Optional.empty(), Optional.of(permission), OptionalInt.empty())));
    }
}
