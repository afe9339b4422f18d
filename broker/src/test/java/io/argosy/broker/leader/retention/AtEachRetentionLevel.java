package io.argosy.broker.leader.retention;

import io.argosy.broker.state.feature.Feature;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs a test with the current feature level as its argument, and with the last level of each earlier kind of retention. At
 * level 15, a trim deletes all messages. At level 20, it first saves the protected ones.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@ParameterizedTest(name = "level {0}")
@ValueSource(ints = {15, 20, Feature.LEVEL_SUPPORTED})
public @interface AtEachRetentionLevel {}
