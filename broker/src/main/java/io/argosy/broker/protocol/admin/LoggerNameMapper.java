package io.argosy.broker.protocol.admin;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Translates between the component names of {@code argosy raft log-level --component} and package names. */
final class LoggerNameMapper {

    /** Tried in this order to turn a component name such as "timer" into a package name. */
    private static final List<String> PACKAGE_PREFIXES = List.of(
            "io.argosy.broker.",
            "io.argosy.broker.leader.",
            "io.argosy.broker.state.",
            "io.argosy.broker.protocol.",
            "io.argosy.");

    /** Maps the component names of earlier versions, which operators' scripts may still use, to the current names. */
    private static final Map<String, List<String>> ALIASES = Map.ofEntries(
            Map.entry("classic", List.of("leader.group.remoting")),
            Map.entry("coordinator", List.of("leader.group.kafka", "leader.transaction")),
            Map.entry("due", List.of("timer")),
            Map.entry("group", List.of("leader.group", "state.group")),
            Map.entry("leader.coordinator", List.of("leader.group.kafka", "leader.transaction")),
            Map.entry("leader.remoting", List.of("leader.group.remoting")),
            Map.entry("leader.share", List.of("leader.group.pull")),
            Map.entry("leading", List.of("leader")),
            Map.entry("letters", List.of("deadletter")),
            Map.entry("query", List.of("log.search")),
            Map.entry("remoting", List.of("leader.group.remoting", "protocol.remoting")),
            Map.entry("replicated", List.of("state")),
            Map.entry("rpc", List.of("protocol.rocketmq")),
            Map.entry("share", List.of("leader.group.pull")),
            Map.entry("transaction", List.of("leader.transaction", "state.transaction")),
            Map.entry("waiting", List.of("pending")),
            Map.entry("wire.classic", List.of("server.remoting", "protocol.remoting")),
            Map.entry("wire.listener", List.of("server.listener")),
            Map.entry("wire.onward", List.of("server.forwarding")),
            Map.entry("wire.plane", List.of("server.rocketmq")),
            Map.entry("wire.session", List.of("server.session")));

    private static final String PACKAGE_REGEX = "io\\.argosy(\\.[a-z]\\w*){1,4}";

    private LoggerNameMapper() {}

    /** Returns the packages of a component; empty if there is no such component. */
    static List<String> packagesOf(String component) {
        String name = component.replaceFirst("^broker\\.", "");
        return ALIASES.getOrDefault(name, List.of(name)).stream()
                .flatMap(
                        part -> PACKAGE_PREFIXES.stream()
                                .map(parent -> parent + part)
                                .filter(LoggerNameMapper::packageExists)
                                .findFirst()
                                .stream())
                .toList();
    }

    /** Returns the sorted component names, ignoring loggers that are not named after an Argosy package. */
    static List<String> namesOf(Stream<String> loggerNames) {
        return loggerNames
                .filter(name -> name.matches(PACKAGE_REGEX))
                .map(name -> name.replaceFirst("^io\\.argosy\\.(broker\\.)?", ""))
                .sorted()
                .toList();
    }

    /**
     * Returns whether the Argosy package exists on the class path. The existing loggers would not tell, because a
     * package has no logger until its classes are loaded. For example, a follower may never have loaded the leader's
     * classes.
     */
    private static boolean packageExists(String name) {
        return name.matches(PACKAGE_REGEX)
                && LoggerNameMapper.class.getResource("/" + name.replace('.', '/') + "/package-info.class") != null;
    }
}
