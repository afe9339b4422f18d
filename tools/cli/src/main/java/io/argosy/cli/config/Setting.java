package io.argosy.cli.config;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.broker.state.feature.Feature;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * One key of a resource in a configuration file.
 *
 * @param name the key, which is the name of the corresponding CLI option
 * @param getter returns the current value; empty if the resource has none, so that an export omits the key
 * @param requiredFeatureLevel the feature level that a change of this setting requires
 * @param <S> the current state of a resource
 * @param <B> the builder of a change to a resource
 * @param <V> the parsed value
 */
record Setting<S, B, V>(
        String name,
        ValueType<V> type,
        Function<S, Optional<V>> getter,
        BiConsumer<B, V> setter,
        int requiredFeatureLevel) {

    /** Creates a setting that always has a value. */
    static <S, B, V> Setting<S, B, V> of(
            String name, ValueType<V> type, Function<S, V> getter, BiConsumer<B, V> setter) {
        return optional(name, type, state -> Optional.of(getter.apply(state)), setter);
    }

    /** Creates a setting that can be unset. */
    static <S, B, V> Setting<S, B, V> optional(
            String name, ValueType<V> type, Function<S, Optional<V>> getter, BiConsumer<B, V> setter) {
        return new Setting<>(name, type, getter, setter, 0);
    }

    /** Returns a copy of the setting that can be changed only when the cluster supports the given feature. */
    static <S, B, V> Setting<S, B, V> requiringFeature(Feature feature, Setting<S, B, V> setting) {
        return new Setting<>(setting.name, setting.type, setting.getter, setting.setter, feature.level());
    }

    /** Returns this setting's current value in the form that {@code argosy export} prints. */
    Optional<JsonNode> export(S state) {
        return getter.apply(state).map(type.formatter());
    }

    /** @throws IllegalArgumentException if the value is invalid */
    Value<S, B, V> parse(List<String> items, String location) {
        return new Value<>(this, type.parser().apply(items), location);
    }

    /** The value that a configuration file specifies for a setting, with its location in the file. */
    record Value<S, B, V>(Setting<S, B, V> setting, V value, String location) {

        boolean differsFrom(S state) {
            return !setting.getter.apply(state).equals(Optional.of(value));
        }

        Change.Difference difference(S state) {
            return new Change.Difference(
                    setting.name,
                    setting.export(state),
                    setting.type.formatter().apply(value));
        }

        void applyTo(B builder) {
            setting.setter.accept(builder, value);
        }
    }
}
