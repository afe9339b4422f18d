package io.argosy.console;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpExchange;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.oidc.BrowserLogin;
import io.argosy.admin.oidc.LoginTokens;
import io.argosy.admin.query.DescribeCurrentUser;
import io.argosy.console.ConsoleApiHandler.JsonResponse;
import io.argosy.console.ConsoleLogin.Access;
import io.argosy.console.LoginSessionStore.Session;
import io.argosy.proto.v1.DescribeCallerResponse;
import io.argosy.proto.v1.TokenHolder;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Authenticates console requests: by login session if the cluster has access control, and otherwise by the access
 * token. Only the session of a company login is valid in both cases.
 */
final class ConsoleAuthenticator {

    private final BooleanSupplier requiresLogin;
    private final BooleanSupplier clusterDown;
    private final AccessTokenAuthenticator tokenAuthenticator;
    private final Access tokenAccess;
    private final LoginSessionStore sessions;
    private final ConsoleBackend.UserBackendFactory userBackendFactory;
    private final BiFunction<String, ConsoleBackend, ConsoleApiHandler> userHandlerFactory;
    private final Optional<CompanyLogin.Context> company;
    private final PendingLogins pendingLogins;

    /**
     * Creates the authenticator.
     *
     * @param requiresLogin whether the cluster has access control
     * @param apiHandlerForAccessToken the API with the console's own permissions
     * @param userHandlerFactory creates the API with a user's permissions
     */
    ConsoleAuthenticator(
            BooleanSupplier requiresLogin,
            BooleanSupplier clusterDown,
            AccessTokenAuthenticator tokenAuthenticator,
            ConsoleApiHandler apiHandlerForAccessToken,
            LoginSessionStore sessions,
            ConsoleBackend.UserBackendFactory userBackendFactory,
            BiFunction<String, ConsoleBackend, ConsoleApiHandler> userHandlerFactory,
            Optional<CompanyLogin.Context> company,
            PendingLogins pendingLogins) {
        this.requiresLogin = requiresLogin;
        this.clusterDown = clusterDown;
        this.tokenAuthenticator = tokenAuthenticator;
        this.tokenAccess = new Access(
                apiHandlerForAccessToken,
                DescribeCallerResponse.newBuilder().setSuperuser(true).build());
        this.sessions = sessions;
        this.userBackendFactory = userBackendFactory;
        this.userHandlerFactory = userHandlerFactory;
        this.company = company;
        this.pendingLogins = pendingLogins;
    }

    /** Handles the request with the sender's permissions, and adds who the sender is to the response. */
    JsonResponse withApi(HttpExchange exchange, Function<ConsoleApiHandler, JsonResponse> handler) {
        Optional<Session> session = findSession(exchange);
        if (session.isEmpty() && (requiresLogin.getAsBoolean() || !tokenAuthenticator.accepts(exchange))) {
            return unauthorized();
        }
        Access access;
        try {
            access = session.map(own -> own.login().access()).orElse(tokenAccess);
        } catch (CommandFailure e) {
            sessions.endSession(exchange, session.orElseThrow());
            JsonResponse ended = unauthorized();
            ended.body().put("cause", e.getMessage());
            return ended;
        }
        JsonResponse response = handler.apply(access.api());
        response.body().put("superuser", access.caller().getSuperuser());
        return withPerson(response, access.caller());
    }

    private Optional<Session> findSession(HttpExchange exchange) {
        return sessions.findSession(exchange)
                .filter(session -> requiresLogin.getAsBoolean() || session.login() instanceof CompanyLogin);
    }

    private static JsonResponse withPerson(JsonResponse response, DescribeCallerResponse caller) {
        if (caller.hasToken()) {
            TokenHolder token = caller.getToken();
            token.getUsersList()
                    .forEach(response.body().put("person", token.getPerson()).putArray("choices")::add);
        }
        return response;
    }

    /** Returns the 401 response, which says whether a login or the token is required. */
    private JsonResponse unauthorized() {
        boolean user = requiresLogin.getAsBoolean();
        String problem = user
                ? "login required: access control is enabled"
                : "the access token is missing or invalid; open the URL that the console printed at startup";
        JsonResponse response = JsonResponse.error(401, problem);
        response.body().put("wants", user ? "user" : "token");
        company.ifPresent(context -> response.body()
                .put("companyLoginAt", context.config().redirectUri().toString()));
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
        return reportingFailure(() -> {
            var caller = backend.queryRunner().report(new DescribeCurrentUser()).caller();
            if (!caller.getUser().equals(user)) {
                // Reject the login, because the cluster identified the caller as a different user than the one who is
                // logging in. This happens if the entered user name cannot be used to sign requests. The cluster then
                // falls back to the identity in the console's own TLS certificate.
                return JsonResponse.error(403, "there is no such user");
            }
            return startSession(
                    exchange,
                    new SecretLogin(backend, new Access(userHandlerFactory.apply(user, backend), caller), clusterDown));
        });
    }

    /** The response has the provider's login page, and the key with which this browser tab finishes the login. */
    JsonResponse startCompanyLogin(HttpExchange exchange, JsonNode request) {
        return withCompany(exchange, context -> {
            var login = new BrowserLogin(
                    context.config().provider(), context.config().redirectUri());
            String page = login.loginPage(request.path("asksAgain").asBoolean()).toString();
            return new JsonResponse(
                    200, JsonDocuments.newObject().put("url", page).put("pending", pendingLogins.add(login)));
        });
    }

    /** The request has the key of the pending login, and the query with which the provider has sent the browser back. */
    JsonResponse finishCompanyLogin(HttpExchange exchange, JsonNode request) {
        return withCompany(exchange, context -> {
            Map<String, String> query = new HashMap<>();
            request.path("query")
                    .properties()
                    .forEach(each -> query.put(each.getKey(), each.getValue().asText()));
            LoginTokens tokens =
                    pendingLogins.take(request.path("pending").asText()).finish(query);
            var login = new CompanyLogin(context, tokens);
            DescribeCallerResponse caller = login.access().caller();
            return withPerson(startSession(exchange, login), caller);
        });
    }

    /** Requires the console's header for the same reason as {@link #logIn}. */
    private JsonResponse withCompany(HttpExchange exchange, Function<CompanyLogin.Context, JsonResponse> step) {
        return company.isEmpty() || AccessTokenAuthenticator.header(exchange).isEmpty()
                ? unauthorized()
                : reportingFailure(() -> step.apply(company.orElseThrow()));
    }

    private JsonResponse startSession(HttpExchange exchange, ConsoleLogin login) {
        Session session = sessions.startSession(exchange, login);
        return new JsonResponse(200, JsonDocuments.newObject().put("key", session.csrfToken()));
    }

    JsonResponse withSession(HttpExchange exchange, Function<Session, JsonResponse> handler) {
        return findSession(exchange)
                .map(session -> reportingFailure(() -> handler.apply(session)))
                .orElseGet(this::unauthorized);
    }

    JsonResponse switchUser(Session session, JsonNode request) {
        session.login().switchUser(request.path("user").asText());
        return JsonResponse.empty();
    }

    JsonResponse logOut(HttpExchange exchange, Session session) {
        sessions.endSession(exchange, session);
        session.login().logOut();
        return JsonResponse.empty();
    }

    private static JsonResponse reportingFailure(Supplier<JsonResponse> step) {
        try {
            return step.get();
        } catch (CommandFailure e) {
            return JsonResponse.error(e.isPermanent() ? 403 : 503, e.getMessage());
        }
    }
}
