package io.argosy.wire.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** Marks a test that only {@code scripts/verify.sh --release} runs, and limits it to 30 minutes. */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@EnabledIfSystemProperty(named = ReleaseRun.PROPERTY, matches = "true", disabledReason = ReleaseRun.SKIP_REASON)
@Timeout(value = 30, unit = TimeUnit.MINUTES)
public @interface ReleaseRun {

    String PROPERTY = "argosy.release";

    /** {@code TestReport} recognizes the tests of the release run by this text. */
    String SKIP_REASON = "belongs to the release run: scripts/verify.sh --release";
}
