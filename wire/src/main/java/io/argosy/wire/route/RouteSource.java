package io.argosy.wire.route;

import io.argosy.proto.v1.TopicRoute;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.Permission;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/** What routes are made from; readable from any thread. */
public interface RouteSource {

    /** All known groups, sorted by name. */
    List<Group> groups();

    /** Without the dead ones, as long as there are others: a dead one stays known for up to a day. */
    default List<Group> answeringGroups() {
        List<Group> all = groups();
        List<Group> answering = all.stream().filter(Group::answers).toList();
        return answering.isEmpty() ? all : answering;
    }

    /** The group that this replica belongs to; of a name server, all. */
    default List<Group> ownGroups() {
        return groups();
    }

    /** Those that this replica does not belong to; none at a name server. */
    default List<Group> otherGroups() {
        return List.of();
    }

    /** Whether this replica's group is leaving; never at a name server. Asked for each send. */
    default boolean isLeaving() {
        return false;
    }

    /** The newest version of compact batches that the group takes; 0 unless this replica belongs to it. */
    default int batchVersion(String group) {
        return 0;
    }

    /** The groups that have the topic, sorted by name; empty if none is known. */
    List<Place> places(String topic);

    /** Returns whether the topic is of type fifo in any broker group. Called for each send of a remoting client. */
    default boolean isFifo(String topic) {
        for (Place place : places(topic)) {
            if (place.isFifo()) {
                return true;
            }
        }
        return false;
    }

    /**
     * Runs the answer to a question about the topic once {@link #places} can be trusted: at once, or, if the topic is
     * unknown here and other servers may know it, later and on another thread.
     */
    default void whenFresh(String topic, Runnable answer) {
        answer.run();
    }

    /** Replicas that are kept out, because another group or process has their name. */
    default List<Refused> refused() {
        return List.of();
    }

    /** @param reason why, and what to do */
    record Refused(String groupName, UUID groupUuid, Replica replica, String reason) {}

    /**
     * @param groupUuid empty before the group is created
     * @param leader replica id, empty while none is known
     * @param replicas by ascending id: the order is part of the route and must be the same everywhere
     * @param autoCreateQueues queues of a topic that its first message creates, empty if that is switched off
     * @param leaving it is being drained: new messages and topics go to other groups
     * @param answers it can take messages, or will after an election; else it is dead
     */
    record Group(
            String name,
            Optional<UUID> groupUuid,
            long term,
            Optional<Integer> leader,
            List<Replica> replicas,
            Optional<Integer> autoCreateQueues,
            boolean leaving,
            boolean answers) {
        /** For what is new: those that answer, and of these the ones that stay. */
        public static final Comparator<Group> FITTEST_FIRST =
                Comparator.comparing((Group group) -> !group.answers()).thenComparing(Group::leaving);

        public Group {
            replicas = List.copyOf(replicas);
        }

        /** One that answers if it has a leader, or enough replicas are connected to elect one. */
        public Group(
                String name,
                Optional<UUID> groupUuid,
                long term,
                Optional<Integer> leader,
                List<Replica> replicas,
                Optional<Integer> autoCreateQueues,
                boolean leaving) {
            this(
                    name,
                    groupUuid,
                    term,
                    leader,
                    replicas,
                    autoCreateQueues,
                    leaving,
                    replicas.stream().filter(Replica::connected).count()
                            > (leader.isPresent() ? 0 : replicas.size() / 2));
        }

        /** The same, of one that stays. */
        public Group(
                String name,
                Optional<UUID> groupUuid,
                long term,
                Optional<Integer> leader,
                List<Replica> replicas,
                Optional<Integer> autoCreateQueues) {
            this(name, groupUuid, term, leader, replicas, autoCreateQueues, false);
        }

        /** The same group, known to answer. */
        public Group answering() {
            return new Group(name, groupUuid, term, leader, replicas, autoCreateQueues, leaving, true);
        }
    }

    /**
     * @param clientHost as clients reach it; a literal IPv4 address suits all of them
     * @param adminAddress host:port
     * @param connected the answering server has a live connection from it
     * @param process changes when the replica is started again, 0 if unknown; by then its name may stand for another
     *     address
     * @param classic it is known to take clients of the remoting protocol
     * @param createsByName it is registered, and an older program: one that lets a first message create its topic in
     *     the first group by name alone
     */
    record Replica(
            int id,
            String clientHost,
            int clientPort,
            String adminAddress,
            boolean connected,
            long process,
            boolean classic,
            boolean createsByName) {
        public Replica(
                int id, String clientHost, int clientPort, String adminAddress, boolean connected, long process) {
            this(id, clientHost, clientPort, adminAddress, connected, process, false, false);
        }

        public Replica(int id, String clientHost, int clientPort, String adminAddress, boolean connected) {
            this(id, clientHost, clientPort, adminAddress, connected, 0);
        }
    }

    /** A topic's queues in one group. */
    record Place(Group group, int queueCount, List<MessageType> acceptTypes, Permission permission) {
        public Place {
            acceptTypes = List.copyOf(acceptTypes);
        }

        public Place(Group group, int queueCount, List<MessageType> acceptTypes) {
            this(group, queueCount, acceptTypes, Permission.READ_WRITE);
        }

        /** Returns whether the topic accepts only messages with a message group. */
        public boolean isFifo() {
            return acceptTypes.equals(List.of(MessageType.FIFO));
        }

        /** Whether messages go to it in place of a broker group that is leaving. */
        public boolean standsIn() {
            return !group.leaving && isReplaceable() && group.answers();
        }

        /** Whether it takes messages that could as well go elsewhere: those in order cannot. */
        public boolean isReplaceable() {
            return (permission == Permission.READ_WRITE || permission == Permission.WRITE)
                    && !acceptTypes.contains(MessageType.FIFO);
        }

        /** @param route as a broker registered it */
        public static Place of(Group group, TopicRoute route) {
            return new Place(
                    group,
                    route.getQueueCount(),
                    route.getAcceptMessageTypesList().stream()
                            .map(MessageType::forNumber)
                            // A newer broker may know more types than this program.
                            .filter(Objects::nonNull)
                            .toList(),
                    permission(!route.getWriteOnly(), !route.getReadOnly()));
        }

        public static Permission permission(boolean mayRead, boolean mayWrite) {
            if (mayRead) {
                return mayWrite ? Permission.READ_WRITE : Permission.READ;
            }
            return mayWrite ? Permission.WRITE : Permission.NONE;
        }
    }
}
