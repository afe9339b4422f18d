package io.argosy.archive.s3;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A bucket and a key prefix.
 *
 * @param prefix empty, or ending with a slash
 */
record S3Location(String bucket, String prefix) {

    private static final Pattern URL = Pattern.compile("(?i)s3://([^/:@?#]+)(/[^?#\\p{Cntrl}]*)?");
    private static final Pattern BUCKET = Pattern.compile("(?i)[a-z0-9][a-z0-9._-]{1,254}");

    /** Parses a URL. As in the AWS CLI, the prefix is literal text without percent escapes. */
    static S3Location parse(String url) {
        Matcher parts = URL.matcher(url);
        if (!parts.matches()) {
            // Leave the URL out of the error message, because users often put credentials into the URL by mistake.
            throw new IllegalArgumentException("Invalid backup URL: write it as s3://BUCKET or s3://BUCKET/PREFIX,"
                    + " without a server address, credentials, parameters or control characters.");
        }
        if (!BUCKET.matcher(parts.group(1)).matches()) {
            throw new IllegalArgumentException(
                    "Invalid backup URL: the bucket name must have 2 to 255 characters, begin"
                            + " with a letter or digit, and contain only ASCII letters, digits, '.', '-' and '_'.");
        }
        StringBuilder prefix = new StringBuilder();
        for (String segment : (parts.group(2) == null ? "" : parts.group(2)).split("/", -1)) {
            if (segment.equals(".") || segment.equals("..")) {
                throw new IllegalArgumentException(
                        "Invalid backup URL '" + url + "': the prefix must not contain '" + segment + "'.");
            }
            if (!segment.isEmpty()) {
                prefix.append(segment).append('/');
            }
        }
        return new S3Location(parts.group(1), prefix.toString());
    }

    @Override
    public String toString() {
        return "s3://" + bucket + "/" + prefix;
    }
}
