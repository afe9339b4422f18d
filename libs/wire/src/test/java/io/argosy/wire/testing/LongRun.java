package io.argosy.wire.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** Marks a test that only {@code scripts/verify.sh --long} runs, and limits it to 15 minutes. */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@EnabledIfSystemProperty(named = LongRun.PROPERTY, matches = "true", disabledReason = LongRun.SKIP_REASON)
@Timeout(value = 15, unit = TimeUnit.MINUTES)
public @interface LongRun {

    String PROPERTY = "argosy.long";

    /** {@code TestReport} recognizes the tests of the long run by this text. */
    String SKIP_REASON = "belongs to the long run: scripts/verify.sh --long";

    /** Whether this is the long run, in which some ordinary tests use more seeds or more data. */
    boolean ENABLED = Boolean.getBoolean(PROPERTY);

    /** Whether this is the long run for a release, in which tests use their full counts. */
    boolean RELEASE = Boolean.getBoolean(ReleaseRun.PROPERTY);

    /** Whether test clusters send heartbeats as often as in production, which doubles their idle CPU use. */
    boolean PRODUCTION_HEARTBEATS = ENABLED || Boolean.getBoolean("argosy.productionHeartbeats");
}
