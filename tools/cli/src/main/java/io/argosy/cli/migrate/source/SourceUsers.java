package io.argosy.cli.migrate.source;

import io.argosy.cli.migrate.source.SourceUser.Action;
import io.argosy.cli.migrate.source.SourceUser.Grant;
import io.argosy.cli.migrate.source.SourceUser.Resource;
import io.argosy.server.remoting.RemotingFrame;
import io.argosy.server.remoting.RemotingJson;
import io.argosy.server.remoting.RequestCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The users of one RocketMQ broker.
 *
 * @param trustedAddresses the client addresses from which {@code plain_acl.yml} allows every request
 */
public record SourceUsers(Map<String, SourceUser> byName, List<String> trustedAddresses) {

    /** Returns whether a broker with these settings rejects clients without credentials. */
    public static boolean areRequired(Map<String, String> settings) {
        return Boolean.parseBoolean(settings.get("aclEnable"))
                || Boolean.parseBoolean(settings.get("authenticationEnabled"));
    }

    /** Returns whether a broker lets every user do everything, although it stores permissions, which a proxy may enforce. */
    public static boolean storesUnenforcedPermissions(Map<String, String> settings) {
        return Boolean.parseBoolean(settings.get("authenticationEnabled"))
                && !Boolean.parseBoolean(settings.get("authorizationEnabled"))
                && !settings.getOrDefault("authorizationMetadataProvider", "").isBlank();
    }

    /** Returns empty if the broker has no users. A broker can store those of ACL 2.0 only for its proxies. */
    static Optional<SourceUsers> read(RocketMqBroker broker) {
        Map<String, String> settings = broker.settings();
        if (Boolean.parseBoolean(settings.get("aclEnable"))) {
            return Optional.of(readPlainAcl(broker.channel()));
        }
        if (settings.getOrDefault("authenticationMetadataProvider", "").isBlank()) {
            return Optional.empty();
        }
        List<RemotingJson> users = list(broker, "list the users", RequestCode.LIST_USERS);
        return Optional.of(ofPolicies(
                broker.cluster(),
                users,
                settings.getOrDefault("authorizationMetadataProvider", "").isBlank()
                        ? Optional.empty()
                        : Optional.of(list(broker, "list the permissions", RequestCode.LIST_ACLS))));
    }

    private static List<RemotingJson> list(RocketMqBroker broker, String task, RequestCode code) {
        return SourceResponses.jsonArray(broker.channel().call(task, SourceRequest.of(code.number())));
    }

    /** Later releases have removed this request, and some do not respond to it, so it is not retried. */
    private static SourceUsers readPlainAcl(BrokerChannel channel) {
        RemotingFrame response = channel.tryReplica(
                        channel.masterAddress(), SourceRequest.of(SourceRequest.GET_PLAIN_ACL))
                .orElseThrow(() -> new SourceException(
                        SourceException.Reason.UNSUPPORTED,
                        "RocketMQ broker '" + channel.name() + "' does not return its plain_acl.yml. Pass a copy of"
                                + " the file with --plain-acl"));
        RemotingJson json = SourceResponses.json(response);
        return ofAccounts(json.getObjectList("plainAccessConfigs"), SourceResponses.texts(json, "globalWhiteAddrs"));
    }

    /** Reads the parsed contents of {@code plain_acl.yml}. */
    public static SourceUsers ofPlainAcl(RemotingJson file) {
        return ofAccounts(file.getObjectList("accounts"), SourceResponses.texts(file, "globalWhiteRemoteAddresses"));
    }

    private static SourceUsers ofAccounts(List<RemotingJson> accounts, List<String> globalAddresses) {
        Map<String, SourceUser> users = new TreeMap<>();
        List<String> addresses = new ArrayList<>(globalAddresses);
        for (RemotingJson account : accounts) {
            SourceUser user = ofAccount(account);
            users.putIfAbsent(user.name(), user);
            account.text("whiteRemoteAddress").filter(text -> !text.isBlank()).ifPresent(addresses::add);
        }
        return new SourceUsers(users, addresses);
    }

    private static SourceUser ofAccount(RemotingJson account) {
        // Like RocketMQ, name a consumer group by its retry topic, and let the last entry for a name take effect.
        Map<String, String> entries = new TreeMap<>();
        addEntries(entries, SystemTopics.RETRY_PREFIX, SourceResponses.texts(account, "groupPerms"));
        addEntries(entries, "", SourceResponses.texts(account, "topicPerms"));
        Map<Resource, Set<Action>> defaults = Map.of(
                Resource.TOPIC,
                        plainActions(
                                Resource.TOPIC, account.text("defaultTopicPerm").orElse("")),
                Resource.GROUP,
                        plainActions(
                                Resource.GROUP, account.text("defaultGroupPerm").orElse("")));
        boolean admin = account.text("admin").orElse("").matches("(?i)true|yes|on"); // RocketMQ reads YAML 1.1.

        Set<Grant> grants = new HashSet<>();
        List<String> exceptions = new ArrayList<>();
        defaults.forEach((resource, actions) -> {
            actions.forEach(action -> grants.add(new Grant(action, resource, "", true)));
            if (admin) {
                List.of(Action.VIEW, Action.CREATE, Action.UPDATE, Action.DELETE)
                        .forEach(action -> grants.add(new Grant(action, resource, "", true)));
            }
        });
        entries.forEach((key, permission) -> {
            Resource resource = key.startsWith(SystemTopics.RETRY_PREFIX) ? Resource.GROUP : Resource.TOPIC;
            String name = key.substring(resource == Resource.GROUP ? SystemTopics.RETRY_PREFIX.length() : 0);
            Set<Action> actions = plainActions(resource, permission);
            actions.forEach(action -> grants.add(new Grant(action, resource, name, false)));
            if (!actions.containsAll(defaults.getOrDefault(resource, Set.of()))) {
                exceptions.add(name + '=' + permission);
            }
        });
        return new SourceUser(
                account.text("accessKey").orElse(""),
                account.text("secretKey").orElse(""),
                admin && entries.isEmpty(),
                false,
                grants,
                exceptions.stream().findFirst().map(entry -> "its entry " + entry + " denies what its default allows"));
    }

    private static void addEntries(Map<String, String> entries, String prefix, List<String> texts) {
        for (String text : texts) {
            String[] pair = text.split("=", 2);
            entries.put(prefix + pair[0].strip(), pair.length == 2 ? pair[1].strip() : "DENY");
        }
    }

    private static Set<Action> plainActions(Resource resource, String permission) {
        Set<Action> actions = new HashSet<>(
                switch (permission.strip()) {
                    case "PUB" -> Set.of(Action.PUBLISH);
                    case "SUB" -> Set.of(Action.SUBSCRIBE);
                    case "PUB|SUB", "SUB|PUB" -> Set.of(Action.PUBLISH, Action.SUBSCRIBE);
                    default -> Set.<Action>of();
                });
        if (resource == Resource.GROUP) {
            actions.remove(Action.PUBLISH);
        }
        return actions;
    }

    /** @param acls the policies of ACL 2.0, or empty if the broker only authenticates */
    private static SourceUsers ofPolicies(String cluster, List<RemotingJson> users, Optional<List<RemotingJson>> acls) {
        Map<String, List<RemotingJson>> entriesBySubject = new HashMap<>();
        for (RemotingJson acl : acls.orElse(List.of())) {
            acl.getObjectList("policies")
                    .forEach(policy -> entriesBySubject
                            .computeIfAbsent(acl.text("subject").orElse(""), subject -> new ArrayList<>())
                            .addAll(policy.getObjectList("entries")));
        }
        RemotingJson anyMessages =
                new RemotingJson(Map.of("resource", "*", "actions", List.of("Pub", "Sub"), "decision", "Allow"));
        Map<String, SourceUser> byName = new TreeMap<>();
        for (RemotingJson user : users) {
            String name = user.text("username").orElse("");
            byName.put(
                    name,
                    ofEntries(
                            cluster,
                            user,
                            acls.isEmpty()
                                    ? List.of(anyMessages)
                                    : entriesBySubject.getOrDefault("User:" + name, List.of())));
        }
        return new SourceUsers(byName, List.of());
    }

    private static SourceUser ofEntries(String cluster, RemotingJson user, List<RemotingJson> entries) {
        Set<Grant> grants = new HashSet<>();
        List<String> restrictions = new ArrayList<>();
        for (RemotingJson entry : entries) {
            String resource = entry.text("resource").orElse("");
            if (!entry.text("decision").orElse("").equalsIgnoreCase("Allow")) {
                restrictions.add("it has a deny rule for " + resource);
            } else if (!SourceResponses.texts(entry, "sourceIps").isEmpty()) {
                restrictions.add("its rule for " + resource + " applies only to some source addresses");
            }
            for (String action : SourceResponses.texts(entry, "actions")) {
                policyActions(action).forEach(each -> addGrants(grants, each, resource, cluster));
            }
        }
        return new SourceUser(
                user.text("username").orElse(""),
                user.text("password").orElse(""),
                user.text("userType").orElse("").equalsIgnoreCase("Super"),
                user.text("userStatus").orElse("").equalsIgnoreCase("disable"),
                grants,
                restrictions.stream().sorted().findFirst());
    }

    private static List<Action> policyActions(String name) {
        return switch (name.toLowerCase(Locale.ROOT)) {
            case "all" -> List.of(Action.values());
            case "pub" -> List.of(Action.PUBLISH);
            case "sub" -> List.of(Action.SUBSCRIBE);
            case "get" -> List.of(Action.VIEW);
            case "create" -> List.of(Action.CREATE);
            case "update" -> List.of(Action.UPDATE);
            case "delete" -> List.of(Action.DELETE);
            default -> List.of();
        };
    }

    /** @param pattern {@code *}, or a type and a name that may end with {@code *}, such as {@code Topic:orders-*} */
    private static void addGrants(Set<Grant> grants, Action action, String pattern, String cluster) {
        String[] typeAndName = pattern.split(":", 2);
        String text = typeAndName[typeAndName.length - 1];
        boolean isPrefix = text.endsWith("*");
        String name = isPrefix ? text.substring(0, text.length() - 1) : text;
        for (Resource resource : Resource.values()) {
            if (!pattern.equals("*") && !typeAndName[0].equalsIgnoreCase(resource.name())) {
                continue;
            }
            if (resource != Resource.CLUSTER) {
                grants.add(new Grant(action, resource, name, isPrefix));
            } else if (isPrefix ? cluster.startsWith(name) : cluster.equals(name)) {
                grants.add(new Grant(action, resource, "", false));
            }
        }
    }
}
