package io.argosy.wire.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jose.util.Base64URL;
import com.nimbusds.jose.util.JSONObjectUtils;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsServer;
import io.argosy.proto.v1.LoginRule;
import io.argosy.proto.v1.TokenIssuer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/**
 * An OpenID Connect provider on loopback that signs its own tokens. It serves discovery, keys, and the code, device and
 * refresh grants. Its login page approves {@link #person} at once, and each refresh token works only once.
 */
@SuppressWarnings("JavaUtilDate") // Nimbus takes dates.
public final class FakeIdentityProvider implements AutoCloseable {

    public static final String AUDIENCE = "argosy";

    /** The published keys. */
    public final List<JWK> keys = new CopyOnWriteArrayList<>();

    /** Replaces members of the discovery document. */
    public final Map<String, Object> discoveryOverrides = new ConcurrentHashMap<>();

    public final Set<String> validRefreshTokens = ConcurrentHashMap.newKeySet();

    /** Every token that the token endpoint has returned. */
    public final List<String> issuedTokens = new CopyOnWriteArrayList<>();

    public final AtomicInteger keyFetches = new AtomicInteger();

    /** While true, every request gets the status 503. */
    public volatile boolean down;

    /** The name of the person who logs in. */
    public volatile String person = "anna";

    /** The value of expires_in. The tokens themselves are valid for an hour. */
    public volatile Duration reportedLifetime = Duration.ofHours(1);

    /** The error for the next poll of the device flow; empty once the login is approved. */
    public volatile String deviceError = "";

    /** Turns the claims of a valid ID token into the token that is issued. */
    public volatile Function<JWTClaimsSet.Builder, String> idTokenSigner = this::sign;

    /** The groups of the person who logs in. */
    public volatile List<String> groups = List.of("mq-admins");

    private final HttpServer server;
    private final Map<String, Map<String, String>> requestsByCode = new ConcurrentHashMap<>();
    private volatile ECKey signingKey = newKey();

    public FakeIdentityProvider() throws IOException {
        this(HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0));
    }

    /** @param server bound, and not started; an {@code HttpsServer} gives an https issuer */
    public FakeIdentityProvider(HttpServer server) {
        this.server = server;
        keys.add(signingKey);
        server.createContext("/", exchange -> {
            try (exchange) {
                serve(exchange);
            }
        });
        server.start();
    }

    public String url() {
        String scheme = server instanceof HttpsServer ? "https" : "http";
        return scheme + "://127.0.0.1:" + server.getAddress().getPort() + "/realms/acme";
    }

    public TokenIssuer issuer() {
        return TokenIssuer.newBuilder().setUrl(url()).addAudiences(AUDIENCE).build();
    }

    public LoginRule rule(String claim, String value) {
        return LoginRule.newBuilder()
                .setIssuer(url())
                .setClaim(claim)
                .setValue(value)
                .build();
    }

    /** Returns the claims of a valid token, which a test can change before it calls {@link #sign}. */
    public JWTClaimsSet.Builder claims(String subject) {
        return new JWTClaimsSet.Builder()
                .issuer(url())
                .audience(AUDIENCE)
                .subject(subject)
                .jwtID(UUID.randomUUID().toString())
                .expirationTime(Date.from(Instant.now().plus(Duration.ofHours(1))));
    }

    public String token(String subject) {
        return sign(claims(subject));
    }

    public String token(String subject, Instant expires) {
        return sign(claims(subject).expirationTime(Date.from(expires)));
    }

    public String sign(JWTClaimsSet.Builder claims) {
        return sign(claims, signingKey);
    }

    public static String sign(JWTClaimsSet.Builder claims, ECKey key) {
        try {
            return sign(claims, new JWSHeader.Builder(JWSAlgorithm.ES256).keyID(key.getKeyID()), new ECDSASigner(key));
        } catch (JOSEException e) {
            throw new IllegalStateException(e);
        }
    }

    public static String sign(JWTClaimsSet.Builder claims, JWSHeader.Builder header, JWSSigner signer)
            throws JOSEException {
        SignedJWT token = new SignedJWT(header.build(), claims.build());
        token.sign(signer);
        return token.serialize();
    }

    /** Signs with a new key from now on. The old keys stay published. */
    public void rotateKey() {
        ECKey next = newKey();
        keys.add(next);
        signingKey = next;
    }

    public static ECKey newKey() {
        try {
            return new ECKeyGenerator(Curve.P_256)
                    .keyID(UUID.randomUUID().toString())
                    .generate();
        } catch (JOSEException e) {
            throw new IllegalStateException(e);
        }
    }

    private void serve(HttpExchange exchange) throws IOException {
        Map<String, String> form = parameters(Objects.requireNonNullElse(
                exchange.getRequestURI().getRawQuery(),
                new String(exchange.getRequestBody().readAllBytes(), UTF_8)));
        String code = UUID.randomUUID().toString();
        switch (down ? "down" : exchange.getRequestURI().getPath().replace("/realms/acme/", "")) {
            case "down" -> respond(exchange, 503, Map.of());
            case ".well-known/openid-configuration" -> respond(exchange, 200, discovery());
            case "keys" -> {
                keyFetches.incrementAndGet();
                respond(exchange, 200, new JWKSet(keys).toJSONObject());
            }
            case "authorize" -> {
                requestsByCode.put(code, form);
                String state = URLEncoder.encode(form.getOrDefault("state", ""), UTF_8);
                exchange.getResponseHeaders()
                        .add("Location", form.get("redirect_uri") + "?code=" + code + "&state=" + state);
                exchange.sendResponseHeaders(302, -1);
            }
            case "device" -> {
                requestsByCode.put(code, form);
                respond(
                        exchange,
                        200,
                        Map.of(
                                "device_code",
                                code,
                                "user_code",
                                "WDJB-MJHT",
                                "verification_uri",
                                url() + "/approve",
                                "expires_in",
                                600,
                                "interval",
                                1));
            }
            case "token" -> serveToken(exchange, form);
            case "revoke" -> {
                validRefreshTokens.remove(form.getOrDefault("token", ""));
                respond(exchange, 200, Map.of());
            }
            default -> respond(exchange, 404, Map.of());
        }
    }

    private Map<String, Object> discovery() {
        Map<String, Object> document = new HashMap<>(Map.of(
                "issuer", url(),
                "jwks_uri", url() + "/keys",
                "authorization_endpoint", url() + "/authorize",
                "device_authorization_endpoint", url() + "/device",
                "token_endpoint", url() + "/token",
                "revocation_endpoint", url() + "/revoke",
                "response_types_supported", List.of("code"),
                "subject_types_supported", List.of("public"),
                "id_token_signing_alg_values_supported", List.of("ES256")));
        document.putAll(discoveryOverrides);
        return document;
    }

    private void serveToken(HttpExchange exchange, Map<String, String> form) throws IOException {
        if (form.containsKey("device_code") && !deviceError.isEmpty()) {
            respond(exchange, 400, Map.of("error", deviceError));
            return;
        }
        Map<String, String> request =
                requestsByCode.remove(form.getOrDefault("code", form.getOrDefault("device_code", "")));
        boolean granted = request == null
                ? validRefreshTokens.remove(form.getOrDefault("refresh_token", ""))
                : challengeOf(form.getOrDefault("code_verifier", "")).equals(request.get("code_challenge"));
        if (!granted) {
            respond(exchange, 400, Map.of("error", "invalid_grant", "error_description", "Session not active"));
            return;
        }
        String refreshToken = UUID.randomUUID().toString();
        validRefreshTokens.add(refreshToken);
        String accessToken = sign(claims("id-of-" + person)
                .claim("email", person + "@example.com")
                .claim("email_verified", true)
                .claim("groups", groups));
        Map<String, Object> response = new HashMap<>(Map.of(
                "access_token",
                accessToken,
                "refresh_token",
                refreshToken,
                "token_type",
                "Bearer",
                "expires_in",
                reportedLifetime.toSeconds()));
        issuedTokens.addAll(List.of(accessToken, refreshToken));
        if (request != null) {
            String idToken = idTokenSigner.apply(claims("id-of-" + person)
                    .audience(request.get("client_id"))
                    .issueTime(new Date())
                    .claim("nonce", request.get("nonce")));
            response.put("id_token", idToken);
            issuedTokens.add(idToken);
        }
        respond(exchange, 200, response);
    }

    private static String challengeOf(String verifier) {
        try {
            return Base64URL.encode(MessageDigest.getInstance("SHA-256").digest(verifier.getBytes(UTF_8)))
                    .toString();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    private static Map<String, String> parameters(String encoded) {
        Map<String, String> values = new HashMap<>();
        for (String pair : encoded.split("&", -1)) {
            String[] parts = pair.split("=", 2);
            values.put(parts[0], URLDecoder.decode(parts[parts.length - 1], UTF_8));
        }
        return values;
    }

    private static void respond(HttpExchange exchange, int status, Map<String, ?> json) throws IOException {
        byte[] body = JSONObjectUtils.toJSONString(json).getBytes(UTF_8);
        exchange.getResponseHeaders().add("Content-Type", "application/json");
        exchange.sendResponseHeaders(status, body.length);
        exchange.getResponseBody().write(body);
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
