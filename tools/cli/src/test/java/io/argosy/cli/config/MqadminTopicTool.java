package io.argosy.cli.config;

import static io.argosy.cli.config.TopicCase.CLEANUP_POLICY;
import static io.argosy.cli.config.TopicCase.GROUPS;
import static io.argosy.cli.config.TopicCase.QUEUES;
import static io.argosy.cli.config.TopicCase.TYPE;
import static org.awaitility.Awaitility.await;

import io.argosy.cli.TopicCluster;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.server.remoting.RequestCode;
import io.argosy.wire.topic.TopicSetting;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Sends the request of {@code mqadmin updateTopic -b} to each broker group of a topic, and stops at the first error, as
 * {@code mqadmin} does.
 */
record MqadminTopicTool(TopicCluster cluster, String secret) implements TopicTool {

    static final String USER = "mqadmin";

    private static final Map<String, String> PERMISSION_BITS =
            Map.of("read-write", "6", "read", "4", "write", "2", "none", "0");
    private static final Map<String, String> CLEANUP_POLICIES =
            Map.of("delete", "DELETE", "compact", "COMPACTION", "nonsense", "NONSENSE");

    static MqadminTopicTool withNewUser(TopicCluster cluster, List<String> brokerGroups) throws IOException {
        String secret = cluster.run("user create --superuser -o json", USER)
                .assertSucceeded()
                .text("secret");
        var tool = new MqadminTopicTool(cluster, secret);
        brokerGroups.forEach(tool::awaitUserKnownTo);
        return tool;
    }

    private void awaitUserKnownTo(String brokerGroup) {
        await().until(() ->
                call(brokerGroup, RequestCode.LIST_GROUP_CONFIGS, Map.of()).code() == 0);
    }

    @Override
    public String name() {
        return "mqadmin";
    }

    @Override
    public Optional<Response> run(TopicCase change, String topic, boolean dryRun) throws IOException {
        List<String> hosts = hostsOf(change);
        if (dryRun
                || hosts.isEmpty()
                || !change.result().getOrDefault(QUEUES, "").matches("\\d+")) {
            return Optional.empty();
        }
        Optional<Map<String, String>> fields = fieldsOf(change, topic, hosts.size());
        if (fields.isEmpty()) {
            return Optional.empty();
        }
        for (String host : hosts) {
            var response = call(host, RequestCode.CREATE_TOPIC, fields.get());
            if (response.code() != 0) {
                Verdict verdict = host.equals(hosts.get(0)) ? Verdict.REJECTED : Verdict.FAILED;
                return Optional.of(new Response(verdict, "code " + response.code(), List.of(), response.remark()));
            }
        }
        return Optional.of(new Response(Verdict.ACCEPTED, "code 0", List.of(), ""));
    }

    /**
     * Returns no hosts if the request cannot ask for them. For a topic that must have one host, the requests to several
     * broker groups mean that the first one hosts it.
     */
    private static List<String> hostsOf(TopicCase change) {
        if (!change.isCreation()) {
            // The request has the queue count of one broker group, which a partition map does not let a client choose.
            boolean resizesMap = change.wanted().containsKey(QUEUES)
                    && TopicCase.isPinned(change.existing())
                    && change.existingHosts().size() > 1;
            return change.wanted().containsKey(GROUPS) || resizesMap ? List.of() : change.existingHosts();
        }
        int count = Integer.parseInt(change.wanted().getOrDefault(GROUPS, ""));
        if (count > change.brokerGroups() || !TopicCase.canExist(change.wanted())) {
            return List.of();
        }
        return TopicCase.firstBrokerGroups(count);
    }

    private static Optional<Map<String, String>> fieldsOf(TopicCase change, String topic, int hosts) {
        // The request always has a queue count, which is that of one broker group.
        boolean keepsQueues = !change.wanted().containsKey(QUEUES);
        String queues =
                Integer.toString(TopicCase.queuesPerHost(keepsQueues ? change.existing() : change.result(), hosts));
        Map<String, String> fields = new TreeMap<>(Map.of(
                "topic", topic,
                "defaultTopic", "TBW102",
                "readQueueNums", queues,
                "writeQueueNums", queues,
                "perm", "6",
                "topicFilterType", "SINGLE_TAG",
                "topicSysFlag", "0",
                "order", "false"));
        List<String> attributes = new ArrayList<>();
        for (Map.Entry<String, String> wanted : change.wanted().entrySet()) {
            String key = wanted.getKey();
            String value = wanted.getValue();
            if (key.equals(TYPE)) {
                attributes.add("+message.type=" + value.toUpperCase(Locale.ROOT));
            } else if (key.equals(CLEANUP_POLICY) && CLEANUP_POLICIES.containsKey(value)) {
                attributes.add("+cleanup.policy=" + CLEANUP_POLICIES.get(value));
            } else if (key.equals(TopicSetting.PERMISSION.key()) && PERMISSION_BITS.containsKey(value)) {
                fields.put("perm", PERMISSION_BITS.get(value));
            } else if (key.equals(TopicSetting.ORDERED.key()) && value.equals("true")) {
                fields.put("order", "true");
            } else if (!key.equals(QUEUES) && !key.equals(GROUPS)) {
                return Optional.empty();
            }
        }
        fields.put("attributes", String.join(",", attributes));
        return Optional.of(fields);
    }

    RemotingSocket.ReceivedFrame call(String brokerGroup, RequestCode code, Map<String, String> fields)
            throws IOException {
        int port = URI.create("//" + cluster.brokerAddress(brokerGroup)).getPort();
        try (var socket = new RemotingSocket(port, USER, secret)) {
            return socket.call(code.number(), fields, "");
        }
    }
}
