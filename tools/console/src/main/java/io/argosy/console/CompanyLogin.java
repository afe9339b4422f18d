package io.argosy.console;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.UserCredential;
import io.argosy.admin.oidc.LoginTokens;
import io.argosy.admin.query.DescribeCurrentUser;
import io.argosy.proto.v1.DescribeCallerResponse;
import io.argosy.wire.access.BearerTokens;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A person's login through the identity provider. It holds the tokens, which never reach the browser. Thread-safe. */
final class CompanyLogin implements ConsoleLogin {

    private static final Logger log = LoggerFactory.getLogger(CompanyLogin.class);

    /** While the provider is unresponsive, each attempt to renew the tokens delays a request. */
    private static final Duration RENEWAL_RETRY_DELAY = Duration.ofSeconds(10);

    /**
     * The parts of the console that all company logins use.
     *
     * @param handlers creates the API for a user's name and backend
     */
    record Context(
            CompanyLoginConfig config,
            BiFunction<String, ConsoleBackend, ConsoleApiHandler> handlers,
            BooleanSupplier clusterDown,
            InstantSource clock) {}

    private record Choice(ConsoleBackend backend, Access access) {}

    private final Context context;
    private volatile Choice choice;
    private LoginTokens tokens;
    private Instant nextRenewal = Instant.MIN;

    /**
     * Logs in as the first user whose rule matches.
     *
     * @throws CommandFailure if the cluster does not accept the token
     */
    CompanyLogin(Context context, LoginTokens tokens) {
        this.context = context;
        this.tokens = tokens;
        this.choice = choose(BearerTokens.ANY_USER);
    }

    /** Asks the cluster each time, because pages come from caches that a removed login rule does not affect. */
    @Override
    public Access access() {
        var _ = bearerToken();
        Choice current = choice;
        if (context.clusterDown.getAsBoolean()) {
            return current.access; // UserSnapshotFilter shows nothing.
        }
        // An outage does not end the login. The queries of the page report it.
        return CommandFailure.emptyOnFailure(failure -> !failure.isPermanent(), () -> describe(current.backend))
                .map(caller -> new Access(current.access.api(), caller))
                .orElse(current.access);
    }

    @Override
    public void switchUser(String user) {
        CommandFailure.rejectIfPresent(
                !access().caller().getToken().getUsersList().contains(user), "you cannot log in as this user");
        choice = choose(user);
    }

    private Choice choose(String wanted) {
        DescribeCallerResponse caller = describe(backendFor(wanted));
        ConsoleBackend backend = backendFor(caller.getUser());
        return new Choice(backend, new Access(context.handlers.apply(caller.getUser(), backend), caller));
    }

    private ConsoleBackend backendFor(String user) {
        return context.config.backends().apply(UserCredential.ofToken(user, this::bearerToken));
    }

    private static DescribeCallerResponse describe(ConsoleBackend backend) {
        DescribeCallerResponse caller =
                backend.queryRunner().report(new DescribeCurrentUser()).caller();
        CommandFailure.rejectIfPresent(!caller.hasToken(), "the cluster does not accept tokens; upgrade its brokers");
        return caller;
    }

    /** Synchronized, because a provider may accept each refresh token only once. */
    private synchronized String bearerToken() {
        Instant now = context.clock.instant();
        if (!now.isBefore(tokens.renewAt()) && !(now.isBefore(nextRenewal) && now.isBefore(tokens.expiresAt()))) {
            tokens = context.config.provider().renewIfDue(tokens);
            nextRenewal = context.clock.instant().plus(RENEWAL_RETRY_DELAY);
        }
        return tokens.bearerToken();
    }

    @Override
    public synchronized void logOut() {
        try {
            context.config.provider().revoke(tokens);
        } catch (CommandFailure e) {
            log.warn("cannot revoke the tokens of a session that has ended reason={}", e.getMessage());
        }
    }
}
