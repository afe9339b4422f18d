package io.argosy.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.convert.ConverterNotFoundException;

/**
 * Lets the environment variable {@code ARGOSY_TLS} switch TLS on or off, as it does for the CLI. Spring would otherwise
 * try to bind the boolean to the whole {@code argosy.tls} property group, and fail to start unless a nested property is
 * also set. A Spring type converter cannot solve this, because it would hide the nested properties.
 */
final class TlsFlagBindAdvisor implements ConfigurationPropertiesBindHandlerAdvisor {

    private static final ConfigurationPropertyName TLS = ConfigurationPropertyName.of("argosy.tls");

    @Override
    public BindHandler apply(BindHandler others) {
        return new AbstractBindHandler(others) {
            @Override
            public @Nullable Object onFailure(
                    ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error)
                    throws Exception {
                if (name.equals(TLS) && error instanceof ConverterNotFoundException) {
                    boolean on = Boolean.parseBoolean(context.getBinder()
                            .bind(TLS, Bindable.of(String.class))
                            .get());
                    return new ArgosyProperties.Tls(on, null, false, null, null);
                }
                return super.onFailure(name, target, context, error);
            }
        };
    }
}
