package io.argosy.archive;

import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.Optional;

/**
 * The settings for reaching an object store. A directory store needs none of them.
 *
 * @param s3Endpoint the URL of an S3-compatible server; empty for Amazon S3
 * @param s3Region empty to use the region that the AWS SDK finds in the environment
 * @param s3PathStyle whether the bucket is named in the request path instead of the host name
 * @param s3CreateOnlyHeader the header that makes an upload fail if the key exists, as {@code Name: value}
 * @param requestTimeout the deadline of one request, including its retries and the transfer of its body
 */
public record StoreOptions(
        Optional<String> s3Endpoint,
        Optional<String> s3Region,
        boolean s3PathStyle,
        String s3CreateOnlyHeader,
        Duration requestTimeout) {

    public static final StoreOptions DEFAULT =
            new StoreOptions(Optional.empty(), Optional.empty(), false, "If-None-Match: *", Duration.ofSeconds(60));

    public StoreOptions {
        if (!s3CreateOnlyHeader.matches("[A-Za-z0-9-]+: *[!-~][ -~]*")) {
            throw new IllegalArgumentException("Invalid create-only header '" + s3CreateOnlyHeader
                    + "': write it as 'Name: value', for example 'If-None-Match: *'.");
        }
        s3Endpoint.ifPresent(StoreOptions::validateEndpoint);
        if (requestTimeout.isNegative() || requestTimeout.isZero()) {
            throw new IllegalArgumentException("The request timeout must be positive.");
        }
    }

    private static void validateEndpoint(String endpoint) {
        if (endpoint.contains("@")) {
            throw new IllegalArgumentException("The S3 endpoint must not contain credentials. Set AWS_ACCESS_KEY_ID and"
                    + " AWS_SECRET_ACCESS_KEY instead.");
        }
        String problem =
                "Invalid S3 endpoint '" + endpoint + "': write it as https://HOST[:PORT] or http://HOST[:PORT].";
        try {
            URI uri = new URI(endpoint);
            if (uri.getHost() == null || !endpoint.matches("(?i)https?://.*")) {
                throw new IllegalArgumentException(problem);
            }
        } catch (URISyntaxException e) {
            throw new IllegalArgumentException(problem, e);
        }
    }
}
