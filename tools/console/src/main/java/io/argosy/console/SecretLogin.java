package io.argosy.console;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.query.DescribeCurrentUser;
import java.util.function.BooleanSupplier;

/** The login of a user with a secret. It ends when the user is disabled or deleted, or the secret ends. */
record SecretLogin(ConsoleBackend backend, ConsoleLogin.Access atLogin, BooleanSupplier clusterDown)
        implements ConsoleLogin {

    /** Asks the cluster each time, because pages come from caches. An outage does not end the login. */
    @Override
    public Access access() {
        if (clusterDown.getAsBoolean()) {
            return atLogin; // UserSnapshotFilter shows nothing.
        }
        return CommandFailure.emptyOnFailure(
                        failure -> !failure.isPermanent(),
                        () -> backend.queryRunner()
                                .report(new DescribeCurrentUser())
                                .caller())
                .map(caller -> new Access(atLogin.api(), caller))
                .orElse(atLogin);
    }
}
