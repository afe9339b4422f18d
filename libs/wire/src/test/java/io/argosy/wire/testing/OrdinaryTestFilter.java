package io.argosy.wire.testing;

import static org.junit.platform.commons.support.AnnotationSupport.isAnnotated;

import java.lang.reflect.AnnotatedElement;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Keeps the long run from repeating the ordinary run. In the classes that {@code scripts/long-parts.sh} names, it skips
 * the tests that are marked neither {@link LongRun} nor {@link ReleaseRun}.
 */
public final class OrdinaryTestFilter implements ExecutionCondition {

    private static final List<String> FILTERED_CLASSES =
            List.of(System.getProperty("argosy.onlyLongTestsOf", "").split(","));

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        if (context.getTestMethod().isPresent()) {
            Class<?> type = context.getRequiredTestClass();
            // A static nested class has no enclosing test class, so a long test can run it with its own launcher.
            Class<?> outermost =
                    context.getEnclosingTestClasses().stream().findFirst().orElse(type);
            if (FILTERED_CLASSES.contains(outermost.getName())
                    && Stream.<AnnotatedElement>of(context.getRequiredTestMethod(), type, outermost)
                            .noneMatch(
                                    each -> isAnnotated(each, LongRun.class) || isAnnotated(each, ReleaseRun.class))) {
                return ConditionEvaluationResult.disabled("belongs to the ordinary run: scripts/verify.sh");
            }
        }
        return ConditionEvaluationResult.enabled("belongs to this run");
    }
}
