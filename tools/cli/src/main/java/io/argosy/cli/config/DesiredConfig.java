package io.argosy.cli.config;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The validated contents of the configuration files of one {@code argosy apply}. */
final class DesiredConfig {

    /**
     * A resource that a file lists.
     *
     * @param location the file, line and column of the name
     * @param directory the directory against which the resource's relative file names are resolved
     */
    record Resource<S, B>(String name, String location, Path directory, List<Setting.Value<S, B, ?>> values) {

        /** Returns the value that the file gives to the setting, or empty if the file omits the setting. */
        @SuppressWarnings("unchecked") // A value has the type of the setting that parsed it.
        <V> Optional<Setting.Value<S, B, V>> get(Setting<S, B, V> setting) {
            return values.stream()
                    .filter(value -> value.setting().name().equals(setting.name()))
                    .findFirst()
                    .map(value -> (Setting.Value<S, B, V>) value);
        }

        /** Returns the values that differ from the given state of the resource. */
        List<Setting.Value<S, B, ?>> changedValues(S state) {
            return values.stream().filter(value -> value.differsFrom(state)).toList();
        }
    }

    private final Map<String, Map<String, ?>> resourcesBySectionKey = new LinkedHashMap<>();

    /** Returns the keys of the sections that the files contain, including empty sections. */
    List<String> sectionKeys() {
        return List.copyOf(resourcesBySectionKey.keySet());
    }

    boolean hasSection(Section<?, ?> section) {
        return resourcesBySectionKey.containsKey(section.key());
    }

    /** Returns the resources of a section by name, in file order. */
    <S, B> Map<String, Resource<S, B>> resources(Section<S, B> section) {
        return hasSection(section) ? addSection(section) : Map.of();
    }

    /** Records that the section is present, and returns its mutable map of resources. */
    @SuppressWarnings("unchecked") // Each key belongs to one section, so each map has that section's types.
    <S, B> Map<String, Resource<S, B>> addSection(Section<S, B> section) {
        return (Map<String, Resource<S, B>>)
                resourcesBySectionKey.computeIfAbsent(section.key(), key -> new LinkedHashMap<>());
    }
}
