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
 * Decides who asks: while the cluster has access control, a user that has logged in, else a browser with the token that
 * the console printed. The token opens nothing then, and the other way round.
 */
final class Entrance {

    private final BooleanSupplier wantsUsers;
    private final Door door;
    private final Api forToken;
    private final Sessions sessions;
    private final Backend.ForUser users;
    private final BiFunction<String, Backend, Api> forUser;

    /**
     * @param wantsUsers whether the cluster has access control
     * @param forToken does what the console itself may
     * @param forUser does what the user of the commands may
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

    /** Answers the browser; empty if it must show first who asks. */
    Optional<Api> letIn(HttpExchange exchange) {
        if (wantsUsers.getAsBoolean()) {
            return sessions.of(exchange).map(Sessions.Session::api);
        }
        return door.letsIn(exchange) ? Optional.of(forToken) : Optional.empty();
    }

    /** What a browser must show. */
    Api.Reply refusal() {
        boolean user = wantsUsers.getAsBoolean();
        ObjectNode body = Api.error(
                user
                        ? "login required: access control is enabled"
                        : "the access token is missing or invalid; open the URL that the console printed at startup");
        return new Api.Reply(401, body.put("wants", user ? "user" : "token"));
    }

    /** @param request with a user and its secret; the answer has the key of the pages */
    Api.Reply logIn(HttpExchange exchange, JsonNode request) {
        // A form of another site's page cannot send this header, and so cannot log somebody in as another user.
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
                // The console's own certificate may speak for it where the user's name cannot be signed with.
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
