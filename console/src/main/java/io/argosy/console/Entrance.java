package io.argosy.console;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpExchange;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.Json;
import io.argosy.admin.query.DescribeCaller;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;

/**
 * Authenticates console requests: by login session if the cluster has access control, and otherwise by the access
 * token. Only one of the two methods is accepted at a time.
 */
final class Entrance {

    private final BooleanSupplier wantsUsers;
    private final Door door;
    private final Api forToken;
    private final Sessions sessions;
    private final Backend.ForUser users;
    private final BiFunction<String, Backend, Api> forUser;

    /**
     * Creates the authenticator.
     *
     * @param wantsUsers whether the cluster has access control
     * @param forToken the API with the console's own permissions
     * @param forUser creates the API with a user's permissions
     */
    Entrance(
            BooleanSupplier wantsUsers,
            Door door,
            Api forToken,
            Sessions sessions,
            Backend.ForUser users,
            BiFunction<String, Backend, Api> forUser) {
        this.wantsUsers = wantsUsers;
        this.door = door;
        this.forToken = forToken;
        this.sessions = sessions;
        this.users = users;
        this.forUser = forUser;
    }

    /** Returns the API for the request's identity, or empty if the request is not authenticated. */
    Optional<Api> letIn(HttpExchange exchange) {
        if (wantsUsers.getAsBoolean()) {
            return sessions.of(exchange).map(Sessions.Session::api);
        }
        return door.letsIn(exchange) ? Optional.of(forToken) : Optional.empty();
    }

    /** Returns the 401 response, which says whether a login or the token is required. */
    Api.Reply refusal() {
        boolean user = wantsUsers.getAsBoolean();
        ObjectNode body = Api.error(
                user
                        ? "login required: access control is enabled"
                        : "the access token is missing or invalid; open the URL that the console printed at startup");
        return new Api.Reply(401, body.put("wants", user ? "user" : "token"));
    }

    /** Logs in the user whose name and secret the request contains. The response contains the session key. */
    Api.Reply logIn(HttpExchange exchange, JsonNode request) {
        // Prevent login CSRF: a form on another site cannot send this header.
        if (!wantsUsers.getAsBoolean() || Door.header(exchange).isEmpty()) {
            return refusal();
        }
        String user = request.path("user").asText();
        String secret = request.path("secret").asText();
        if (user.isEmpty() || secret.isEmpty()) {
            return new Api.Reply(400, Api.error("a user name and a secret are required"));
        }
        Backend backend = users.as(user, secret);
        try {
            var caller = backend.reader().report(new DescribeCaller()).caller();
            if (!caller.getUser().equals(user)) {
                // The cluster may have authenticated the console's own certificate instead, if the user name cannot be
                // used in a signature.
                return new Api.Reply(403, Api.error("there is no such user"));
            }
        } catch (CommandFailure e) {
            return new Api.Reply(e.isPermanent() ? 403 : 503, Api.error(e.getMessage()));
        }
        Sessions.Session session = sessions.begin(exchange, forUser.apply(user, backend));
        return new Api.Reply(200, Json.object().put("key", session.key()));
    }

    Api.Reply logOut(HttpExchange exchange) {
        sessions.of(exchange).ifPresent(session -> sessions.end(exchange, session));
        return new Api.Reply(200, Json.object());
    }
}
