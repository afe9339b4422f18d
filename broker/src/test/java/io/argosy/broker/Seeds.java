package io.argosy.broker;

import io.argosy.wire.testing.LongRun;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.ArgumentsProvider;
import org.junit.jupiter.params.provider.ArgumentsSource;
import org.junit.jupiter.params.support.ParameterDeclarations;

/** Runs a parameterized test with seeds from {@code argosy.firstSeed} on. Their number depends on the kind of run. */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@ArgumentsSource(Seeds.Provider.class)
public @interface Seeds {

    int ordinary();

    int longRun();

    final class Provider implements ArgumentsProvider {
        @Override
        public Stream<Arguments> provideArguments(ParameterDeclarations parameters, ExtensionContext context) {
            Seeds seeds = context.getRequiredTestMethod().getAnnotation(Seeds.class);
            int first = Integer.getInteger("argosy.firstSeed", 1);
            return IntStream.range(first, first + (LongRun.ENABLED ? seeds.longRun() : seeds.ordinary()))
                    .mapToObj(Arguments::of);
        }
    }
}
