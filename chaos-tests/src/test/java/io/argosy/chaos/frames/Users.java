package io.argosy.chaos.frames;

import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.ALTER_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.CREATE;
import static org.apache.kafka.common.acl.AclOperation.DELETE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;

import java.util.List;
import org.apache.kafka.common.acl.AclOperation;

/** The users that the broker must have. */
public final class Users {

    public static final String PASSWORD = "the-password-of-all-frame-users";
    public static final String SUPERUSER = "root";

    /** Has each {@link Permission} on the topics and consumer groups whose names start with that of the permission. */
    public static final String APPLICATION = "application";

    /** May only describe the cluster. */
    public static final String OPERATOR = "operator";

    /** Has no permission. */
    static final String GUEST = "guest";

    public static final List<String> ALL = List.of(SUPERUSER, APPLICATION, OPERATOR, GUEST);

    /** A permission of Argosy, and the operations that stand for it in Kafka's ACLs. */
    public record Permission(String name, List<AclOperation> onTopics, List<AclOperation> onGroups) {}

    public static final List<Permission> PERMISSIONS = List.of(
            new Permission("publish", List.of(WRITE, CREATE), List.of()),
            new Permission("subscribe", List.of(READ), List.of(READ)),
            new Permission("describe", List.of(DESCRIBE, DESCRIBE_CONFIGS), List.of(DESCRIBE)),
            new Permission("manage", List.of(CREATE, DELETE, ALTER, ALTER_CONFIGS), List.of(DELETE)));

    private Users() {}
}
