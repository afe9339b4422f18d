package io.argosy.spring;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyMetrics;
import io.argosy.client.Producer;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;

/**
 * Declares the starter's beans. The application can replace a bean by declaring its own of the same type. No bean waits
 * for the cluster at startup.
 */
@AutoConfiguration
@EnableConfigurationProperties(ArgosyProperties.class)
public final class ArgosyAutoConfiguration {

    @Bean
    static ConfigurationPropertiesBindHandlerAdvisor argosyBindAdvisor() {
        return PropertiesBindHandler::new;
    }

    @Bean
    @ConditionalOnMissingBean
    ArgosyConnectionDetails argosyConnectionDetails(
            ArgosyProperties properties, ObjectProvider<ArgosyTokenSupplier> tokens) {
        return new FromProperties(properties, Optional.ofNullable(tokens.getIfAvailable()));
    }

    private record FromProperties(ArgosyProperties properties, Optional<ArgosyTokenSupplier> tokenBean)
            implements ArgosyConnectionDetails {

        @Override
        public Optional<ArgosyTokenSupplier> token() {
            Path file = properties.token().file();
            if (file != null && tokenBean.isPresent()) {
                throw new IllegalArgumentException(
                        "argosy.token.file is set, and there is an ArgosyTokenSupplier bean: use only one");
            }
            if (file == null && tokenBean.isEmpty() && properties.token().user() != null) {
                throw new IllegalArgumentException(
                        "argosy.token.user requires argosy.token.file or an ArgosyTokenSupplier bean");
            }
            return file == null ? tokenBean : Optional.of(() -> ArgosyClient.readToken(file));
        }

        @Override
        public String endpoints() {
            if (properties.endpoints().stream().allMatch(String::isBlank)) {
                throw new IllegalArgumentException(
                        "argosy.endpoints is empty: set it to the cluster's host:port addresses");
            }
            return String.join(",", properties.endpoints());
        }

        @Override
        public Optional<User> user() {
            String name = properties.user();
            Path file = properties.userSecretFile();
            String secret = name == null || file == null ? properties.userSecret() : ArgosyClient.readSecret(file);
            return name == null || secret == null ? Optional.empty() : Optional.of(new User(name, secret));
        }
    }

    @Bean
    @ConditionalOnMissingBean
    ArgosyClient argosyClient(ArgosyProperties properties, ArgosyConnectionDetails details) {
        ArgosyProperties.Tls tls = properties.tls();
        ArgosyClient.Builder client = ArgosyClient.builder()
                .endpoints(details.endpoints())
                .requestTimeout(properties.requestTimeout())
                .tls(tls.enabled());
        details.user().ifPresent(user -> client.accessKey(user.name(), user.secret()));
        details.token()
                .ifPresent(token -> client.token(token)
                        .tokenUser(Objects.requireNonNullElse(properties.token().user(), "")));
        Optional.ofNullable(properties.namespace()).ifPresent(client::namespace);
        Optional.ofNullable(tls.ca()).ifPresent(client::trustedCertificates);
        if (tls.insecure()) {
            client.tlsInsecure();
        }
        Path certificate = tls.certificate();
        Path key = tls.key();
        if (certificate != null && key != null) {
            client.certificate(certificate, key);
        }
        return client.build();
    }

    @Bean
    LazyTransactionChecker argosyCheckerBean(ConfigurableListableBeanFactory beans) {
        return new LazyTransactionChecker(beans);
    }

    /**
     * Creates the producer eagerly, so that it can answer the broker's status checks for transactions that were left
     * open before the application restarted.
     */
    @Bean
    @Lazy(false)
    @ConditionalOnMissingBean
    Producer argosyProducer(ArgosyClient client, ArgosyProperties properties, LazyTransactionChecker checker) {
        ArgosyProperties.Producer wanted = properties.producer();
        Producer.Builder producer = client.producer()
                .linger(wanted.linger())
                .compression(wanted.compression())
                .deliveryTimeout(wanted.deliveryTimeout())
                .buffer(wanted.buffer().toBytes(), wanted.maxBlock());
        Optional.ofNullable(wanted.name()).ifPresent(producer::name);
        checker.addTo(producer, wanted.transactionTopics());
        return producer.build();
    }

    @Bean
    @ConditionalOnMissingBean
    ArgosyTemplate argosyTemplate(Producer producer, ConfigurableListableBeanFactory beans) {
        return new ArgosyTemplate(producer, new PayloadConverters(beans));
    }

    @Bean
    ArgosyListeners argosyListeners(
            ConfigurableListableBeanFactory beans,
            Environment environment,
            ArgosyClient client,
            ArgosyProperties properties) {
        return new ArgosyListeners(new ListenerMethodScanner(beans, environment, client, properties.listener()));
    }

    @Bean
    ListenerShutdownBarrier argosyListenerShutdownBarrier(ObjectProvider<ArgosyListeners> listeners) {
        return new ListenerShutdownBarrier(listeners);
    }

    /** Declares the client's metrics, which Spring Boot binds to its meter registries. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "io.micrometer.core.instrument.MeterRegistry")
    static final class Metrics {

        @Bean
        @ConditionalOnMissingBean
        ArgosyMetrics argosyMetrics(ArgosyClient client) {
            return new ArgosyMetrics(client);
        }
    }

    /**
     * Declares the health indicator. It is not available on Spring Boot 3, whose {@code HealthIndicator} interface is
     * in a different package.
     */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.boot.health.contributor.HealthIndicator")
    static final class Health {

        @Bean
        @ConditionalOnEnabledHealthIndicator("argosy")
        @ConditionalOnMissingBean(name = "argosyHealthIndicator")
        ClusterHealthIndicator argosyHealthIndicator(ArgosyClient client) {
            return new ClusterHealthIndicator(client::describeCluster);
        }
    }
}
