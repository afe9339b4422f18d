package io.argosy.spring;

import io.argosy.spring.ArgosyProperties.Tls;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.BindResult;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.convert.ConverterNotFoundException;

/**
 * Adapts the binding of {@link ArgosyProperties} to environment variables and placeholders.
 *
 * <ul>
 *   <li>A blank value selects the default. Spring would bind an empty user name or path, and reject an empty number.
 *   <li>{@code ARGOSY_TLS} switches TLS on, as it does for the CLI. Spring would try to convert it to the whole
 *       {@code argosy.tls} group. A type converter cannot solve this, because it would hide the nested properties.
 * </ul>
 */
final class PropertiesBindHandler extends AbstractBindHandler {

    private static final ConfigurationPropertyName ROOT_PROPERTY = ConfigurationPropertyName.of("argosy");
    private static final ConfigurationPropertyName TLS_PROPERTY = ROOT_PROPERTY.append("tls");

    PropertiesBindHandler(BindHandler parent) {
        super(parent);
    }

    @Override
    public <T> @Nullable Bindable<T> onStart(ConfigurationPropertyName name, Bindable<T> target, BindContext context) {
        Class<?> type = target.getType().toClass();
        boolean scalar = !type.isRecord() && type != List.class && !name.isLastElementIndexed();
        return scalar && isBlank(name, context) ? null : super.onStart(name, target, context);
    }

    @Override
    public @Nullable Object onSuccess(
            ConfigurationPropertyName name, Bindable<?> target, BindContext context, Object result) {
        return super.onSuccess(name, target, context, result instanceof Tls tls ? applyTlsFlag(tls, context) : result);
    }

    @Override
    public @Nullable Object onFailure(
            ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error) throws Exception {
        if (error instanceof ConverterNotFoundException) {
            if (isBlank(name, context)) {
                return new Binder(List.of()).bindOrCreate(name.toString(), target);
            }
            if (name.equals(TLS_PROPERTY)) {
                return applyTlsFlag(new Tls(false, null, false, null, null), context);
            }
        }
        return super.onFailure(name, target, context, error);
    }

    private static boolean isBlank(ConfigurationPropertyName name, BindContext context) {
        return (ROOT_PROPERTY.equals(name) || ROOT_PROPERTY.isAncestorOf(name))
                && context.getBinder().bind(name, Bindable.of(Object.class)).orElse(null) instanceof String text
                && text.isBlank();
    }

    private static Tls applyTlsFlag(Tls tls, BindContext context) {
        Binder binder = context.getBinder();
        if (tls.ca() != null
                || tls.insecure()
                || tls.certificate() != null
                || binder.bind("argosy.tls.enabled", Boolean.class).isBound()) {
            return tls;
        }
        BindResult<Boolean> on = binder.bind(TLS_PROPERTY, Bindable.of(Boolean.class));
        return on.isBound() ? new Tls(on.get(), null, false, null, null) : tls;
    }
}
