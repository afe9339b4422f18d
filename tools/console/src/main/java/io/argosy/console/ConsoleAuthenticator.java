package io.argosy.console;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpExchange;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.query.DescribeCurrentUser;
import io.argosy.console.ConsoleApiHandler.JsonResponse;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;

/**
 * Authenticates console requests: by login session if the cluster has access control, and otherwise by the access
 * token. Only one of the two methods is accepted at a time.
 */
final class ConsoleAuthenticator {

    private final BooleanSupplier requiresLogin;
    private final AccessTokenAuthenticator tokenAuthenticator;
    private final ConsoleApiHandler apiHandlerForAccessToken;
    private final LoginSessionStore sessions;
    private final ConsoleBackend.UserBackendFactory userBackendFactory;
    private final BiFunction<String, ConsoleBackend, ConsoleApiHandler> userHandlerFactory;

    /**
     * Creates the authenticator.
     *
     * @param requiresLogin whether the cluster has access control
     * @param apiHandlerForAccessToken the API with the console's own permissions
     * @param userHandlerFactory creates the API with a user's permissions
     */
    ConsoleAuthenticator(
            BooleanSupplier requiresLogin,
            AccessTokenAuthenticator tokenAuthenticator,
            ConsoleApiHandler apiHandlerForAccessToken,
            LoginSessionStore sessions,
            ConsoleBackend.UserBackendFactory userBackendFactory,
            BiFunction<String, ConsoleBackend, ConsoleApiHandler> userHandlerFactory) {
        this.requiresLogin = requiresLogin;
        this.tokenAuthenticator = tokenAuthenticator;
        this.apiHandlerForAccessToken = apiHandlerForAccessToken;
        this.sessions = sessions;
        this.userBackendFactory = userBackendFactory;
        this.userHandlerFactory = userHandlerFactory;
    }

    /** Returns the API handler with the sender's permissions, or empty if the request is not authenticated. */
    Optional<ConsoleApiHandler> authenticate(HttpExchange exchange) {
        if (requiresLogin.getAsBoolean()) {
            return sessions.findSession(exchange).map(LoginSessionStore.Session::api);
        }
        return tokenAuthenticator.accepts(exchange) ? Optional.of(apiHandlerForAccessToken) : Optional.empty();
    }

    /** Returns the 401 response, which says whether a login or the token is required. */
    JsonResponse unauthorized() {
        boolean user = requiresLogin.getAsBoolean();
        String problem = user
                ? "login required: access control is enabled"
                : "the access token is missing or invalid; open the URL that the console printed at startup";
        JsonResponse response = JsonResponse.error(401, problem);
        response.body().put("wants", user ? "user" : "token");
        return response;
    }

    /** Logs in the user whose name and secret the request contains. The response contains the session key. */
    JsonResponse logIn(HttpExchange exchange, JsonNode request) {
        // Require the console's custom HTTP header even for a login. This prevents login CSRF, because a form on
        // another site cannot set the header.
        if (!requiresLogin.getAsBoolean()
                || AccessTokenAuthenticator.header(exchange).isEmpty()) {
            return unauthorized();
        }
        String user = request.path("user").asText();
        String secret = request.path("secret").asText();
        if (user.isEmpty() || secret.isEmpty()) {
            return JsonResponse.error(400, "a user name and a secret are required");
        }
        ConsoleBackend backend = userBackendFactory.forUser(user, secret);
        try {
            var caller = backend.queryRunner().report(new DescribeCurrentUser()).caller();
            if (!caller.getUser().equals(user)) {
                // Reject the login, because the cluster identified the caller as a different user than the one who is
                // logging in. This happens if the entered user name cannot be used to sign requests. The cluster then
                // falls back to the identity in the console's own TLS certificate.
                return JsonResponse.error(403, "there is no such user");
            }
        } catch (CommandFailure e) {
            return JsonResponse.error(e.isPermanent() ? 403 : 503, e.getMessage());
        }
        LoginSessionStore.Session session = sessions.startSession(exchange, userHandlerFactory.apply(user, backend));
        return new JsonResponse(200, JsonDocuments.newObject().put("key", session.csrfToken()));
    }

    JsonResponse logOut(HttpExchange exchange) {
        sessions.findSession(exchange).ifPresent(session -> sessions.endSession(exchange, session));
        return new JsonResponse(200, JsonDocuments.newObject());
    }
}
