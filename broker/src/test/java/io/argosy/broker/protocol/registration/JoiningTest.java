package io.argosy.broker.protocol.registration;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.state.settings.SharedSettings;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.topic.Topics;
import io.argosy.wire.route.RouteSource.Group;
import io.argosy.wire.route.RouteSource.Replica;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class JoiningTest {

    private long topicsVersion;
    private boolean groupSettingsTaken = true;
    private Optional<List<Group>> others = Optional.empty();
    private final Joining joining = new Joining(
            new SharedSettings(new InMemoryStateStore()),
            (Topics) Proxy.newProxyInstance(
                    Topics.class.getClassLoader(),
                    new Class<?>[] {Topics.class},
                    (proxy, method, arguments) -> topicsVersion),
            () -> others,
            () -> groupSettingsTaken);

    private static Group group(boolean connected) {
        return new Group(
                "g1",
                Optional.empty(),
                1,
                Optional.of(1),
                List.of(new Replica(1, "127.0.0.1", 4711, "127.0.0.1:4713", connected, 1)),
                Optional.empty());
    }

    @Test
    void groupsThatStartTogetherDoNotWaitForEachOther() {
        assertThat(joining.isOver()).as("no name server has answered").isFalse();

        others = Optional.of(List.of());

        assertThat(joining.isOver()).isTrue();
        others = Optional.of(List.of(group(true)));
        assertThat(joining.isOver()).isTrue();
    }

    @Test
    void aNewGroupWaitsForTheSettingsOfConsumerGroups() {
        others = Optional.of(List.of(group(true)));
        groupSettingsTaken = false;
        joining.heard(false);
        assertThat(joining.isOver()).isFalse();

        groupSettingsTaken = true;
        assertThat(joining.isOver()).isTrue();
    }

    @Test
    void aGroupWithTopicsIsNotNew() {
        others = Optional.of(List.of(group(true)));
        assertThat(joining.isOver()).isFalse();

        topicsVersion = 1;

        assertThat(joining.isOver()).isTrue();
    }

    @Test
    void groupsThatAreGoneAreWaitedForUntilNameServersForgetThem() {
        others = Optional.of(List.of(group(false)));
        assertThat(joining.isOver()).isFalse();

        others = Optional.of(List.of());

        assertThat(joining.isOver()).isTrue();
    }

    @Test
    void aNewGroupWaitsUntilAnotherOneHasNoSettings() {
        others = Optional.of(List.of(group(true)));
        joining.look();
        assertThat(joining.isOver()).isFalse();

        joining.heard(false);

        assertThat(joining.isOver()).isTrue();
    }

    @Test
    void whileOthersAreSilentItStaysClosedAndNamesTheCommandThatOpensIt() {
        others = Optional.of(List.of(group(true)));
        for (int i = 0; i < Joining.LOOKS_MAX; i++) {
            assertThat(joining.problem()).isEmpty();
            joining.look();
        }
        assertThat(joining.isOver()).isFalse();
        assertThat(joining.problem())
                .hasValueSatisfying(problem -> assertThat(problem).contains("argosy topic create NAME"));

        topicsVersion = 1;

        assertThat(joining.problem()).isEmpty();
    }

    @Test
    void settingsThatAreKnownToBeThereAreWaitedFor() {
        others = Optional.of(List.of(group(true)));
        joining.heard(true);
        for (int i = 0; i < 2 * Joining.LOOKS_MAX; i++) {
            joining.look();
        }
        others = Optional.of(List.of(group(false)));
        assertThat(joining.isOver()).isFalse();

        others = Optional.of(List.of());

        assertThat(joining.isOver()).as("this group is all that is left").isTrue();
    }
}
