/**
 * The object store for {@code s3://bucket/prefix} URLs, on the AWS SDK. No other package may use the SDK or this
 * package, so that the client and the test library can be built without it.
 */
@NullMarked
package io.argosy.archive.s3;

import org.jspecify.annotations.NullMarked;
