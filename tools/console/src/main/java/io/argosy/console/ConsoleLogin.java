package io.argosy.console;

import io.argosy.admin.CommandFailure;
import io.argosy.proto.v1.DescribeCallerResponse;

/** The credential behind a console request: the access token, a user's secret or a person's company login. */
interface ConsoleLogin {

    /** The API with the caller's permissions. As a login, it never ends by itself. */
    record Access(ConsoleApiHandler api, DescribeCallerResponse caller) implements ConsoleLogin {
        @Override
        public Access access() {
            return this;
        }
    }

    /** @throws CommandFailure if the login has ended */
    Access access();

    /** @throws CommandFailure if the login cannot act as that user */
    default void switchUser(String user) {
        throw CommandFailure.rejected("only a company login can switch to another user; log out first");
    }

    default void logOut() {}
}
