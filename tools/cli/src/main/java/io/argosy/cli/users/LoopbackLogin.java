package io.argosy.cli.users;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.nimbusds.oauth2.sdk.util.MultivaluedMapUtils;
import com.nimbusds.oauth2.sdk.util.URLUtils;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.oidc.BrowserLogin;
import io.argosy.admin.oidc.LoginTokens;
import io.argosy.admin.oidc.OidcClient;
import io.argosy.cli.connection.LoopbackRedirect;
import io.argosy.server.ops.HttpServerFactory;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;

/** A login in a browser on this machine. It listens on loopback for the provider's redirect until it is closed. */
final class LoopbackLogin implements AutoCloseable {

    private final HttpServer server;
    private final BrowserLogin login;
    private final BlockingQueue<Map<String, String>> responses = new ArrayBlockingQueue<>(1);

    LoopbackLogin(OidcClient client, LoopbackRedirect redirect) {
        try {
            server = HttpServerFactory.bind(redirect.listenAddress(), "login");
        } catch (IOException e) {
            throw CommandFailure.failed("cannot listen at " + redirect.uriAt(redirect.port()) + " (" + e.getMessage()
                    + "); end the other login or program that uses this port, or change --oidc-redirect-uri");
        }
        login = new BrowserLogin(client, redirect.uriAt(server.getAddress().getPort()));
        server.createContext("/", this::serve);
        server.start();
    }

    /** Returns the provider's page that the person opens. */
    URI loginPage() {
        return login.loginPage(false);
    }

    /** Any program or web page can send a request here, so only one with this login's state counts. */
    private void serve(HttpExchange exchange) throws IOException {
        Map<String, String> query = MultivaluedMapUtils.toSingleValuedMap(
                URLUtils.parseParameters(exchange.getRequestURI().getRawQuery()));
        if (!login.isResponse(query)) {
            respond(exchange, HttpURLConnection.HTTP_BAD_REQUEST, "This request does not belong to the current login.");
            return;
        }
        try {
            respond(exchange, HttpURLConnection.HTTP_OK, "You can close this tab. The terminal shows the result.");
        } finally {
            var _ = responses.offer(query); // The first response counts.
        }
    }

    private static void respond(HttpExchange exchange, int status, String text) throws IOException {
        try (exchange) {
            byte[] body = text.getBytes(UTF_8);
            exchange.getResponseHeaders().set("Content-Type", "text/plain; charset=utf-8");
            exchange.getResponseHeaders().set("Cache-Control", "no-store");
            exchange.sendResponseHeaders(status, body.length);
            exchange.getResponseBody().write(body);
        }
    }

    /** Waits for the redirect, and exchanges its code for tokens. */
    LoginTokens awaitTokens(Duration timeout) throws InterruptedException {
        Map<String, String> response = responses.poll(timeout.toMillis(), TimeUnit.MILLISECONDS);
        if (response == null) {
            throw CommandFailure.rejected("the browser has not returned within " + timeout.toMinutes()
                    + " minutes; it must run on this machine. Run 'argosy login' again");
        }
        return login.finish(response);
    }

    @Override
    public void close() {
        server.stop(0);
        ((ExecutorService) server.getExecutor()).shutdownNow();
    }
}
