package io.argosy.archive.s3;

import io.argosy.archive.ObjectStore;
import io.argosy.archive.ObjectStoreProvider;
import io.argosy.archive.StoreOptions;
import java.io.IOException;
import org.slf4j.LoggerFactory;

/** Opens {@code s3:} URLs. Loading this class does not load the AWS SDK. */
public final class S3StoreProvider implements ObjectStoreProvider {

    @Override
    public String scheme() {
        return "s3";
    }

    @Override
    public void validate(String url) {
        S3Location.parse(url);
    }

    @Override
    public ObjectStore open(String url, StoreOptions options) throws IOException {
        return new S3Store(S3Location.parse(url), options, LoggerFactory.getLogger(S3Store.class)::warn);
    }
}
