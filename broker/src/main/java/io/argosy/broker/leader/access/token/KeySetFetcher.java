package io.argosy.broker.leader.access.token;

import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.util.JSONObjectUtils;
import io.argosy.proto.v1.TokenIssuer;
import io.argosy.wire.access.IssuerEndpoints;
import java.io.IOException;
import java.net.URI;
import java.text.ParseException;
import java.util.Map;

/** Downloads an issuer's public keys from the address in its discovery document. Blocks. */
final class KeySetFetcher {

    private KeySetFetcher() {}

    /** @throws IOException with a message that tells an operator what to correct */
    static JWKSet fetch(TokenIssuer issuer) throws IOException {
        var endpoints = new IssuerEndpoints(issuer.getUrl(), issuer.getCaCertificates());
        URI source = endpoints.discoveryUri();
        try {
            Map<String, Object> discovery = JSONObjectUtils.parse(endpoints.get(source));
            endpoints.requireIssuer(String.valueOf(discovery.get("issuer")));
            URI keysUri = JSONObjectUtils.getURI(discovery, "jwks_uri");
            if (keysUri == null) {
                throw new IOException(source + " has no jwks_uri");
            }
            source = keysUri;
            JWKSet keys = JWKSet.parse(endpoints.get(source)).toPublicJWKSet();
            if (keys.isEmpty()) {
                throw new IOException(source + " lists no public key");
            }
            return keys;
        } catch (ParseException e) {
            throw new IOException(source + " did not return the expected JSON document; check the issuer's URL", e);
        }
    }
}
