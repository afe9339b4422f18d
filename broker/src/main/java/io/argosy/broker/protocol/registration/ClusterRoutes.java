package io.argosy.broker.protocol.registration;

import io.argosy.wire.route.RouteSource;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Routes of the whole cluster, at a broker: of its own group from itself, of the others from a name server.
 *
 * @param own the group that this broker belongs to
 */
public record ClusterRoutes(RouteSource own, OtherGroups others) implements RouteSource {

    @Override
    public List<Group> groups() {
        return Stream.concat(ownGroups().stream(), others.groups().stream())
                .sorted(Comparator.comparing(Group::name))
                .toList();
    }

    @Override
    public List<Group> ownGroups() {
        return own.groups().stream().map(this::judged).toList();
    }

    /** During an election a replica knows of no other one: only a name server can tell that from a lost majority. */
    private Group judged(Group group) {
        return !group.answers() && others.own().map(Group::answers).orElse(true) ? group.answering() : group;
    }

    @Override
    public List<Group> otherGroups() {
        return others.groups();
    }

    @Override
    public boolean isLeaving() {
        return own.isLeaving();
    }

    @Override
    public int batchVersion(String group) {
        return own.batchVersion(group);
    }

    @Override
    public void whenFresh(String topic, Runnable answer) {
        if (places(topic).isEmpty()) {
            others.refresh(answer);
        } else {
            answer.run();
        }
    }

    @Override
    public boolean isFifo(String topic) {
        return own.isFifo(topic) || others.places(topic).stream().anyMatch(Place::isFifo);
    }

    @Override
    public List<Place> places(String topic) {
        Stream<Place> here = own.places(topic).stream()
                .map(place ->
                        new Place(judged(place.group()), place.queueCount(), place.acceptTypes(), place.permission()));
        return Stream.concat(here, others.places(topic).stream())
                .sorted(Comparator.comparing(place -> place.group().name()))
                .toList();
    }
}
