package io.argosy.archive;

import java.io.IOException;

/** Opens the object stores of one URL scheme. {@link ObjectStores} finds providers with {@code ServiceLoader}. */
public interface ObjectStoreProvider {

    /** Returns the URL scheme in lower case, such as {@code s3}. */
    String scheme();

    /**
     * Checks the syntax of a URL of this scheme.
     *
     * @throws IllegalArgumentException if the URL is invalid
     */
    void validate(String url);

    /** Opens the store at a valid URL, without sending a request to it. */
    ObjectStore open(String url, StoreOptions options) throws IOException;
}
