package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.api.GroupCoordinatorApi;
import io.argosy.broker.leader.cluster.TopicLocation;
import io.argosy.broker.leader.cluster.TopicLocator;
import io.argosy.broker.leader.group.ConsumerMetadataReplicator;
import io.argosy.broker.leader.group.KafkaMembers;
import io.argosy.broker.leader.group.ProgressLog;
import io.argosy.broker.leader.group.pull.QueueAssignmentCoordinator.Assignment;
import io.argosy.broker.leader.leases.LeaseContext;
import io.argosy.broker.leader.session.ClientDescription.DepartureKind;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.state.group.GroupGeneration;
import io.argosy.broker.state.group.GroupGeneration.Member;
import io.argosy.broker.state.group.GroupGeneration.Profile;
import io.argosy.server.session.ClientKey;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/**
 * The Kafka members that this leader knows: those that it coordinates, and a copy of those that read its topics but are
 * coordinated in another broker group. It lists them in the {@link ClientRegistry}, and keeps their unread messages. Event
 * loop only, unless noted.
 */
public final class KafkaMembership implements KafkaMembers {
    static final long NOT_LEADING = -1;

    /** Kafka's console consumer makes up such a name and never returns, so no messages are kept for it. */
    private static final Pattern THROWAWAY_GROUP = Pattern.compile("console-consumer-\\d+");

    private record NamedClient(String user, String clientName) {}

    /** A member must be unregistered before any of these change. */
    record Registration(String id, String user, String clientName) {
        Registration(Member member) {
            this(member.id(), member.profile().user(), member.profile().clientName());
        }
    }

    private record HostedMembers(GroupGeneration generation, Set<String> topics) {}

    private static final HostedMembers NO_MEMBERS = new HostedMembers(GroupGeneration.NONE, Set.of());

    /** The consumer groups that this leader coordinates, while they have members or requests. */
    final Map<String, KafkaGroup<?>> groups = new ConcurrentHashMap<>();

    /** The term whose members are loaded. */
    volatile long term = NOT_LEADING;

    /** The coordinator's memory budget bounds this copy. */
    private final Map<String, HostedMembers> hosted = new ConcurrentHashMap<>();

    /** The IDs of the members that use the consumer protocol. Other threads read only the keys. */
    private final Map<NamedClient, Set<String>> reconcilingMembers = new ConcurrentHashMap<>();

    private final ProgressLog progress;
    private final LeaseContext context;
    private final ClientRegistry clients;
    final TopicReservations reservations;

    public KafkaMembership(ProgressLog progress, ClientRegistry clients, ConsumerMetadataReplicator records) {
        this.progress = progress;
        this.context = progress.context();
        this.clients = clients;
        this.reservations = new TopicReservations(context, records);
    }

    @Override
    public boolean isConsuming(String group, String topic) {
        // Requests that have waited for the election arrive before the members are loaded.
        return term == context.leadership().view().term()
                ? topicsOf(group).contains(topic)
                : context.groupTable().generation(group).members().stream()
                        .anyMatch(member -> member.profile().topics().contains(topic));
    }

    @Override
    public boolean isAwaited(String group, String topic) {
        return reservations.isReserved(group, topic);
    }

    @Override
    public boolean isAwaited(String group) {
        return !hosted.containsKey(group) && reservations.hasReservedTopic(group);
    }

    @Override
    public boolean isInUse(String name) {
        KafkaGroup<?> group = groups.get(name);
        return group == null ? hosted.containsKey(name) : group.isInUse();
    }

    Set<String> topicsOf(String name) {
        KafkaGroup<?> group = groups.get(name);
        return group == null ? hosted.getOrDefault(name, NO_MEMBERS).topics : group.topics();
    }

    /** Replaces the copy of the members that another broker group coordinates. */
    void setHosted(String group, GroupGeneration generation) {
        if (!THROWAWAY_GROUP.matcher(group).matches()) {
            reservations.replace(group, hosted.getOrDefault(group, NO_MEMBERS).topics, generation.members());
        }
        replaceCopy(group, generation);
    }

    private void replaceCopy(String group, GroupGeneration generation) {
        Set<Registration> staying = new HashSet<>();
        Set<String> topics = new TreeSet<>();
        for (Member member : generation.members()) {
            staying.add(new Registration(member));
            topics.addAll(member.profile().topics());
        }
        hosted.getOrDefault(group, NO_MEMBERS).generation.members().stream()
                .filter(member -> !staying.contains(new Registration(member)))
                .forEach(member -> unregister(member, DepartureKind.NONE));
        hosted.compute(group, (same, before) -> staying.isEmpty() ? null : new HostedMembers(generation, topics));
        generation.members().forEach(member -> register(group, member));
        protectUnreadMessages(group);
    }

    /** Discards the copies of the other consumer groups. Their topics stay reserved. */
    void retainHosted(Set<String> kept) {
        hosted.keySet().stream()
                .filter(group -> !kept.contains(group))
                .forEach(group -> replaceCopy(group, GroupGeneration.NONE));
    }

    /** Discards all members, and ends their waiting requests. */
    void clear() {
        for (KafkaGroup<?> group : groups.values()) {
            group.members().forEach(member -> unregister(member, DepartureKind.NONE));
            group.close();
        }
        groups.clear();
        retainHosted(Set.of());
    }

    /** A session can outlast the registry's expiry, and a subscribed topic can be created without a rebalance. */
    void renewAll() {
        groups.forEach((name, group) -> renew(name, group.members()));
        hosted.forEach((name, members) -> renew(name, members.generation.members()));
        reservations.expire(hosted.keySet());
    }

    private void renew(String group, List<Member> members) {
        members.stream()
                .filter(member -> !clients.renewKafkaMember(keyOf(member)))
                .forEach(member -> register(group, member));
        protectUnreadMessages(group);
    }

    void protectUnreadMessages(String group) {
        if (!THROWAWAY_GROUP.matcher(group).matches()) {
            topicsOf(group)
                    .forEach(name -> context.topics()
                            .topic(name)
                            .ifPresent(topic -> progress.subscribe(group, topic.topicId())));
        }
    }

    /** Lists the stored members' queues in this broker group, sorted by topic and member. Thread-safe. */
    List<Assignment> assignments(String group, TopicLocator locator) {
        GroupGeneration generation = Optional.ofNullable(hosted.get(group))
                .map(HostedMembers::generation)
                .orElseGet(() -> context.groupTable().generation(group));
        List<Assignment> assignments = new ArrayList<>();
        for (Member member : generation.members()) {
            Map<String, BitSet> queues =
                    ConsumerEncoding.assignedQueues(generation.protocolType(), member.assignment(), locator);
            member.profile().topics().stream()
                    .map(locator::locate)
                    .filter(location -> location.parts().isEmpty() || location.hasLocalPart())
                    .map(TopicLocation::name)
                    .forEach(topic -> assignments.add(
                            new Assignment(topic, listedIdOf(member), queues.getOrDefault(topic, new BitSet()))));
        }
        assignments.sort(Comparator.comparing(Assignment::topic).thenComparing(Assignment::member));
        return assignments;
    }

    /** Thread-safe. */
    boolean hasReconcilingMember(String user, String clientName) {
        return reconcilingMembers.containsKey(new NamedClient(user, clientName));
    }

    void register(String group, Member member) {
        reconcilingClientOf(member)
                .ifPresent(client -> reconcilingMembers
                        .computeIfAbsent(client, absent -> new HashSet<>())
                        .add(member.id()));
        clients.putKafkaMember(
                keyOf(member),
                group,
                member.profile().address(),
                member.profile().topics());
    }

    void unregister(Member member, DepartureKind how) {
        reconcilingClientOf(member)
                .ifPresent(client -> reconcilingMembers.computeIfPresent(
                        client, (same, ids) -> ids.remove(member.id()) && ids.isEmpty() ? null : ids));
        clients.removeKafkaMember(keyOf(member), how);
    }

    /** A member of the classic protocol has protocols, and its copy in another broker group has no client ID. */
    private static Optional<NamedClient> reconcilingClientOf(Member member) {
        Profile profile = member.profile();
        return profile.protocols().isEmpty() && !profile.clientName().isEmpty()
                ? Optional.of(new NamedClient(profile.user(), profile.clientName()))
                : Optional.empty();
    }

    /**
     * Returns the start of a member ID, by which operators recognize the application. It is printable ASCII, because member IDs
     * appear in logs and in a {@link ClientKey}.
     */
    public static String idPrefixOf(String name) {
        StringBuilder prefix = new StringBuilder();
        name.substring(0, Math.min(name.length(), GroupCoordinatorApi.ID_PREFIX_CHARS_MAX))
                .codePoints()
                .forEach(point -> prefix.appendCodePoint(point >= ' ' && point <= '~' ? point : '_'));
        return prefix.append('-').toString();
    }

    /** Returns the name that operators see. An ID that the consumer has chosen itself is random, so it gets the usual prefix. */
    static String listedIdOf(Member member) {
        String prefix = reconcilingClientOf(member)
                .map(client -> idPrefixOf(client.clientName))
                .orElse("");
        return member.id().startsWith(prefix) ? member.id() : prefix + member.id();
    }

    private static String keyOf(Member member) {
        return ClientKey.of(member.profile().user(), listedIdOf(member));
    }
}
