package io.argosy.cli.users;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.query.DescribeCurrentUser;
import io.argosy.cli.connection.ClusterClientCommand;
import io.argosy.proto.v1.DescribeCallerResponse;
import java.time.Instant;
import picocli.CommandLine.Command;

/** {@code argosy user whoami}: shows the authenticated user and its permissions. */
@Command(
        name = "whoami",
        description = "Shows which user your commands authenticate as, and the permissions of that user.",
        footer = "argosy user whoami")
final class WhoAmICommand extends ClusterClientCommand implements Runnable {

    @Override
    public void run() {
        DescribeCurrentUser.Result found =
                connection.run(new DescribeCurrentUser(), new BrokerGroupFanOut(connection::printNote));
        ObjectNode body = found.json()
                .set("rights", AclCommand.FIELDS.toJsonArray(found.caller().getGrantsList()));
        connection.printResult(found.kind(), body, () -> formatCaller(found.caller()));
    }

    private static String formatCaller(DescribeCallerResponse caller) {
        String newline = System.lineSeparator();
        String user = caller.getUser()
                + (caller.hasToken()
                        ? " (" + caller.getToken().getPerson() + ", token valid until "
                                + Instant.ofEpochMilli(caller.getToken().getExpiresMillis()) + ")"
                        : "");
        if (caller.getSuperuser()) {
            return (caller.getUser().isEmpty()
                            ? "the cluster secret: it may do everything"
                            : user + " is a superuser: it may do everything")
                    + newline;
        }
        StringBuilder text = new StringBuilder(user);
        text.append(caller.getGrantsCount() == 0 ? " has no permissions" : " may")
                .append(newline);
        for (var grant : caller.getGrantsList()) {
            text.append("  " + AclCommand.action(grant.getAction()) + " " + grant.getResource() + newline);
        }
        return text.toString();
    }
}
