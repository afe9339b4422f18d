package io.argosy.broker.leader.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.consume.ConsumingFixture.Sink;
import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.FilterExpression;
import io.argosy.proto.v2.FilterType;
import io.argosy.server.session.ClientActivityListener.TopicSubscription;
import io.argosy.server.session.ClientKind;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** An older leader cannot parse MATCHES, so no such filter may be used or stored before all replicas support it. */
class PatternFeatureLevelTest extends ConsumerGroupFixture {

    private static final String CONDITION = "TAGS MATCHES 'a.#'";

    private final ClientRegistry registry = new ClientRegistry(
            0,
            loop::nanoTime,
            new LeaderMemoryBudget(1 << 20).accountFor(LeaderMemoryBudget.Category.SUBSCRIPTIONS),
            () -> leader.features.disabledReason(Feature.TAG_PATTERNS));

    @Override
    public Optional<String> disabledReason(MessageFilter filter) {
        return registry.disabledReason(filter);
    }

    @Test
    void patternIsRejectedAndNotStoredUntilTheLevelIsRaised() {
        leader.startAtLevel(Feature.TAG_PATTERNS.level() - 1);
        leader.commit(
                new CreateTopic(1, "orders", 1, Duration.ofDays(3), FullLogPolicy.DELETE_OLDEST, TopicType.NORMAL));
        advanceTime(60);
        registry.onActivity("c", ClientKind.PUSH_CONSUMER, "g");
        registry.onSubscriptions("c", List.of(new TopicSubscription("orders", true, CONDITION)));

        assertThat(receiveByPattern().receiveStatusCode()).isEqualTo(Code.ILLEGAL_FILTER_EXPRESSION);
        assertThat(filters).contains(Set.of());
        assertThat(registry.invalidFilters("g")).singleElement().asString().contains("needs feature level 18");
        assertThat(leader.groupTable.retainedFilters("g", 1)).isEmpty();

        leader.raiseLevel(Feature.TAG_PATTERNS.level());
        receiveByPattern();
        advanceTime(4);

        assertThat(registry.invalidFilters("g")).isEmpty();
        assertThat(leader.groupTable.retainedFilters("g", 1))
                .singleElement()
                .asString()
                .contains(CONDITION);
    }

    private Sink receiveByPattern() {
        filters = registry.filters("g", "orders");
        var filter = FilterExpression.newBuilder().setType(FilterType.SQL).setExpression(CONDITION);
        return receiveFrom(
                "orders",
                client("c", "grpc-java"),
                ConsumingFixture.receiveRequest("g").setFilterExpression(filter));
    }
}
