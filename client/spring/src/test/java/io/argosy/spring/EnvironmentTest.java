package io.argosy.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.util.unit.DataSize;

/** An application starts in a shell with the variables of the command line, and takes them. */
final class EnvironmentTest {

    @AutoClose
    private final ServerSocket unresponsiveServer = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());

    EnvironmentTest() throws IOException {}

    private ApplicationContextRunner withEnvironment(Map<String, Object> variables) {
        String name = StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(ArgosyAutoConfiguration.class))
                .withPropertyValues("argosy.endpoints=127.0.0.1:" + unresponsiveServer.getLocalPort())
                .withInitializer(context -> context.getEnvironment()
                        .getPropertySources()
                        .replace(name, new SystemEnvironmentPropertySource(name, variables)));
    }

    @Test
    void userSecretIsReadFromAFile(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("shop.secret"), "secret key  hidden   (shown only now)\n");

        withEnvironment(Map.of("ARGOSY_USER", "shop", "ARGOSY_USER_SECRET_FILE", file.toString()))
                .withPropertyValues("argosy.user-secret=of another user")
                .run(context -> assertThat(
                                context.getBean(ArgosyConnectionDetails.class).user())
                        .contains(new ArgosyConnectionDetails.User("shop", "hidden")));
    }

    @Test
    void tokenComesFromAFileOrFromABean(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("token"), "first\n");
        var withFile = withEnvironment(Map.of("ARGOSY_TOKEN_FILE", file.toString(), "ARGOSY_TOKEN_USER", "shop"));
        AtomicInteger calls = new AtomicInteger();
        ArgosyTokenSupplier bean = () -> "token-" + calls.incrementAndGet();

        withFile.run(context -> {
            Files.writeString(file, "second");
            assertThat(context.getBean(ArgosyConnectionDetails.class).token().map(Supplier::get))
                    .contains("second");
        });
        withEnvironment(Map.of())
                .withBean(ArgosyTokenSupplier.class, () -> bean)
                .run(context -> assertThat(calls).hasPositiveValue());
        withFile.withBean(ArgosyTokenSupplier.class, () -> bean)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("use only one"));
        withFile.withPropertyValues("argosy.user=shop", "argosy.user-secret=s")
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("not both"));
        withEnvironment(Map.of("ARGOSY_TOKEN_USER", "shop"))
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("requires argosy.token.file"));
    }

    @Test
    void fileWithoutASecretFailsStartup(@TempDir Path directory) throws IOException {
        for (Path file : new Path[] {directory.resolve("missing"), Files.createFile(directory.resolve("empty"))}) {
            withEnvironment(Map.of("ARGOSY_USER", "shop", "ARGOSY_USER_SECRET_FILE", file.toString()))
                    .run(context ->
                            assertThat(context).getFailure().hasMessageContainingAll("user's secret", file.toString()));
        }
    }

    @Test
    void prefetchLimitsAreBoundAndPassedToTheConsumer() {
        withEnvironment(Map.of("ARGOSY_LISTENER_CACHE_MESSAGES", "8", "ARGOSY_LISTENER_CACHE_SIZE", "2MB"))
                .run(context -> assertThat(
                                context.getBean(ArgosyProperties.class).listener())
                        .isEqualTo(new ArgosyProperties.Listener(true, 16, true, 8, DataSize.ofMegabytes(2))));
        withEnvironment(Map.of("ARGOSY_LISTENER_CACHE_MESSAGES", "0"))
                .withBean(InvalidListenersTest.Listening.class)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("cacheMessagesMax"));
    }

    @Test
    void tlsIsEnabledByItsFlagOrItsNestedProperties() {
        withEnvironment(Map.of("ARGOSY_TLS", "true"))
                .run(context -> assertThat(
                                context.getBean(ArgosyProperties.class).tls().enabled())
                        .isTrue());
        withEnvironment(Map.of("ARGOSY_TLS", "true", "ARGOSY_TLS_INSECURE", "true"))
                .run(context -> assertThat(
                                context.getBean(ArgosyProperties.class).tls().insecure())
                        .isTrue());
    }

    @Test
    void tlsFlagAppliesIfNoNestedPropertyEnablesTls() {
        withEnvironment(Map.of("ARGOSY_TLS", "true", "ARGOSY_TLS_INSECURE", "false", "ARGOSY_TLS_CA", ""))
                .run(context -> assertThat(
                                context.getBean(ArgosyProperties.class).tls())
                        .isEqualTo(new ArgosyProperties.Tls(true, null, false, null, null)));
    }

    @Test
    void tlsFlagIsValidatedOnlyIfNoNestedPropertyEnablesTls() {
        withEnvironment(Map.of("ARGOSY_TLS", "required", "ARGOSY_TLS_INSECURE", "true"))
                .run(context -> assertThat(context).hasNotFailed());
        withEnvironment(Map.of("ARGOSY_TLS", "required"))
                .run(context -> assertThat(context).getFailure().rootCause().hasMessageContaining("required"));
    }

    private static Stream<String> environmentVariableNames(String prefix, Class<?> type) {
        Stream<RecordComponent> nested = type.isRecord() ? Stream.of(type.getRecordComponents()) : Stream.empty();
        return Stream.concat(
                Stream.of(prefix),
                nested.flatMap(component -> environmentVariableNames(
                        prefix + "_" + component.getName().toUpperCase(Locale.ROOT), component.getType())));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " ${UNDEFINED:}"})
    void everyBlankOptionalSettingHasItsDefault(String blank) {
        Map<String, Object> all = new HashMap<>();
        environmentVariableNames("ARGOSY", ArgosyProperties.class).forEach(name -> all.put(name, blank));
        ArgosyProperties defaults = new Binder(List.of()).bindOrCreate("argosy", ArgosyProperties.class);

        withEnvironment(all)
                .run(context -> assertThat(context.getBean(ArgosyProperties.class))
                        .usingRecursiveComparison()
                        .ignoringFields("endpoints")
                        .isEqualTo(defaults));
    }

    @ParameterizedTest
    @CsvSource({
        "argosy.user=shop argosy.user-secret=, requires argosy.user-secret",
        "argosy.endpoints=, argosy.endpoints is empty",
        "argosy.namespace=${TEAM}, unresolved placeholder ${TEAM}"
    })
    void missingRequiredValueFailsStartup(String setting, String error) {
        withEnvironment(Map.of())
                .withPropertyValues(setting.split(" ", -1))
                .run(context -> assertThat(context).getFailure().rootCause().hasMessageContaining(error));
    }

    @Test
    void emptySectionHasTheDefaults() {
        ArgosyProperties bound = new Binder(new MapConfigurationPropertySource(Map.of("argosy", "")))
                .bindOrCreate(
                        "argosy", Bindable.of(ArgosyProperties.class), new PropertiesBindHandler(BindHandler.DEFAULT));

        assertThat(bound.listener().concurrency()).isEqualTo(16);
    }

    @ParameterizedTest
    @ValueSource(strings = {"ARGOSY_LISTENER_REPORT_FAILURES", "ARGOSY_LISTENER_TELL_FAILURES"})
    @SuppressWarnings("deprecation")
    void listenerFailureReportingIsDisabledByTheCurrentOrDeprecatedProperty(String variable) {
        withEnvironment(Map.of(variable, "false"))
                .run(context -> assertThat(
                                context.getBean(ArgosyProperties.class).listener())
                        .returns(false, ArgosyProperties.Listener::reportFailures)
                        .returns(false, ArgosyProperties.Listener::tellFailures));
    }
}
