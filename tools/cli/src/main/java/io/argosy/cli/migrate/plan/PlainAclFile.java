package io.argosy.cli.migrate.plan;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.FileErrorText;
import io.argosy.cli.migrate.source.SourceUsers;
import io.argosy.server.remoting.RemotingJson;
import io.argosy.wire.text.TextFileDecoder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Compose;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;

/** Reads a copy of RocketMQ's {@code plain_acl.yml}. Its errors quote no text of the file, which holds secrets. */
final class PlainAclFile {

    /** The depth of an account's permission entries. */
    private static final int DEPTH_MAX = 4;

    private PlainAclFile() {}

    static SourceUsers read(Path file) {
        try {
            Object root = new Compose(LoadSettings.builder().build())
                    .composeString(TextFileDecoder.read(file))
                    .map(node -> convert(node, 0))
                    .orElse("");
            if (root instanceof RemotingJson json && json.members().containsKey("accounts")) {
                return SourceUsers.ofPlainAcl(json);
            }
            throw CommandFailure.usage("--plain-acl " + file + " has no key 'accounts'; pass RocketMQ's plain_acl.yml");
        } catch (IOException e) {
            throw CommandFailure.usage("cannot read --plain-acl " + file + ": " + FileErrorText.describe(e));
        } catch (YamlEngineException e) {
            String line = e instanceof MarkedYamlEngineException marked
                    ? marked.getProblemMark()
                            .map(mark -> " at line " + (mark.getLine() + 1))
                            .orElse("")
                    : "";
            throw CommandFailure.usage("--plain-acl " + file + " is not valid YAML" + line);
        }
    }

    /** Keeps scalars as text, because a secret can look like a number. */
    private static Object convert(Node node, int depth) {
        if (node instanceof ScalarNode scalar) {
            return Tag.NULL.equals(scalar.getTag()) ? "" : scalar.getValue();
        }
        if (depth < DEPTH_MAX && node instanceof SequenceNode sequence) {
            return sequence.getValue().stream()
                    .map(item -> convert(item, depth + 1))
                    .toList();
        }
        if (depth < DEPTH_MAX && node instanceof MappingNode mapping) {
            Map<String, Object> members = new LinkedHashMap<>();
            mapping.getValue()
                    .forEach(pair -> members.put(
                            convert(pair.getKeyNode(), DEPTH_MAX).toString(), convert(pair.getValueNode(), depth + 1)));
            // An ignored merge key could drop a deny rule.
            CommandFailure.throwUsageErrorIf(
                    members.containsKey("<<"),
                    "--plain-acl does not support YAML's merge key '<<'; write each account in full in your copy");
            return new RemotingJson(members);
        }
        return List.of();
    }
}
