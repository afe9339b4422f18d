package io.argosy.archive.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.archive.ObjectStores;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class S3LocationTest {

    @Test
    void slashesAroundThePrefixDoNotMatter() {
        assertThat(S3Location.parse("s3://acme")).isEqualTo(new S3Location("acme", ""));
        assertThat(S3Location.parse("s3://acme/")).isEqualTo(new S3Location("acme", ""));
        assertThat(S3Location.parse("S3://acme//eu/生产/")).isEqualTo(new S3Location("acme", "eu/生产/"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "s3:",
                "s3://",
                "s3:/acme",
                "s3://id:secret@acme",
                "s3://host:9000/acme",
                "s3://acme/a?b",
                "s3://acme/../a"
            })
    void invalidUrlIsRejectedWithoutPrintingCredentials(String url) {
        assertThatThrownBy(() -> ObjectStores.validate(url))
                .hasMessageStartingWith("Invalid backup URL")
                .hasMessageNotContaining("secret");
    }

    @ParameterizedTest
    @ValueSource(strings = {"s3://x", "s3://-acme/a", "s3://my bucket"})
    void invalidBucketNameIsRejectedWithTheRule(String url) {
        assertThatThrownBy(() -> ObjectStores.validate(url)).hasMessageContaining("the bucket name must have 2 to 255");
    }
}
