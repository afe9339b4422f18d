package io.argosy.cli.cluster;

import io.argosy.admin.CommandFailure;
import io.argosy.broker.BrokerConfig;
import io.argosy.broker.MachineConfig;
import io.argosy.broker.hosts.HostEntry;
import io.argosy.server.config.YamlFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

/** Edits {@code hosts} in the file of one or several broker groups, and keeps all other text. */
final class BrokersFile {

    /** One broker group, with the value of its {@code hosts} key. */
    record Entry(BrokerConfig config, SequenceNode hostsNode) {
        List<HostEntry> hosts() {
            return HostEntry.LIST_WITH_MOVES.read(
                    hostsNode.getValue().stream().map(BrokersFile::value).collect(Collectors.joining(",")));
        }
    }

    final List<Entry> entries = new ArrayList<>();

    /** Whether the file has the key {@code groups}, so that one process can run all replicas of a machine. */
    final boolean hasGroups;

    private final Path path;
    private final String text;
    private final StringBuilder edited;

    BrokersFile(Path path) throws IOException {
        this.path = path;
        text = Files.readString(path);
        edited = new StringBuilder(text);
        Node root = YamlFile.parseDocuments(path.toString(), text, Integer.MAX_VALUE).stream()
                .findFirst()
                .orElseThrow(() -> CommandFailure.usage(path + " is empty"));
        child(root, "groups").stream().flatMap(BrokersFile::children).forEach(this::readEntry);
        hasGroups = !entries.isEmpty();
        if (!hasGroups) {
            read(root, Map.of("ARGOSY_SELF", "1"));
        }
    }

    private void readEntry(NodeTuple entry) {
        String name = value(entry.getKeyNode());
        Optional<Path> replacement = MachineConfig.fileReplacingEntry(path, name);
        if (replacement.isPresent()) {
            throw CommandFailure.usage("brokers ignore the entry " + name + " of " + path + ", because "
                    + replacement.get()
                    + " replaces it. Pass that file as --config, or move its settings into the entry"
                    + " and delete it on every machine");
        }
        read(entry.getValueNode(), Map.of("ARGOSY_SELF", "1", "ARGOSY_GROUP", name));
    }

    private void read(Node group, Map<String, String> environment) {
        if (!(child(group, "hosts").orElse(group) instanceof SequenceNode hosts)
                || hosts.getAnchor().isPresent()) {
            throw CommandFailure.usage("each broker group in " + path + " must have its own list, such as"
                    + " 'hosts: [mq1, mq2, mq3]'. With 'replicas', use 'argosy raft replace'");
        }
        entries.add(new Entry(
                LocalReplica.fromConfigFile(path, List.of(), environment).config(), hosts));
    }

    /** Must be called in the order of the entries. */
    void setHosts(Entry entry, List<HostEntry> hosts) {
        for (int i = 0; i < hosts.size(); i++) {
            if (!hosts.get(i).equals(entry.hosts().get(i))) {
                Node node = entry.hostsNode.getValue().get(i);
                String host = hosts.get(i).toString();
                String scalar = host.matches("\\w[\\w.:>-]*\\w") ? host : '"' + host + '"';
                edited.replace(offset(node.getStartMark()), offset(node.getEndMark()), scalar);
            }
        }
    }

    boolean isChanged() {
        return !text.contentEquals(edited);
    }

    /** Replaces the file atomically, unless brokers would reject the result. */
    void write() throws IOException {
        Path real = path.toRealPath();
        Path aside = Files.createTempFile(real.getParent(), "plan", ".yaml");
        try {
            Files.copy(real, aside, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.COPY_ATTRIBUTES);
            var _ = new BrokersFile(Files.writeString(aside, edited));
            Files.move(aside, real, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(aside);
        }
    }

    private int offset(Optional<Mark> mark) {
        return text.offsetByCodePoints(0, mark.orElseThrow().getIndex()) + edited.length() - text.length();
    }

    private static String value(Node node) {
        return node instanceof ScalarNode scalar ? scalar.getValue() : "";
    }

    private static Stream<NodeTuple> children(Node node) {
        return node instanceof MappingNode mapping ? mapping.getValue().stream() : Stream.empty();
    }

    private static Optional<Node> child(Node node, String key) {
        return children(node)
                .filter(pair -> value(pair.getKeyNode()).equals(key))
                .map(NodeTuple::getValueNode)
                .findFirst();
    }
}
