package io.argosy.broker;

import io.argosy.server.config.ConfigException;
import io.argosy.server.config.ConfigKey;
import io.argosy.server.config.ConfigSources;
import io.argosy.server.config.ResolvedConfig;
import io.argosy.server.config.YamlFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Decides which files configure a replica, when a directory has {@code brokers.yaml} and files {@code broker-NAME.yaml}
 * (ADR 140). A complete {@code broker-NAME.yaml} is used alone. Any other adds its keys to the entry NAME. Every method
 * reads the files again, and throws {@link ConfigException} if one that it needs is invalid.
 *
 * @param file the file that the command line names
 */
record BrokerFiles(Optional<Path> file, Map<String, String> environment, List<String> flags) {

    private static final String SHARED_FILE = "brokers.yaml";
    private static final Pattern OWN_FILE = Pattern.compile("broker-([\\w-]+)\\.yaml");

    /** A file with one of these keys defines its broker group by itself. */
    private static final List<String> DEFINING_KEYS = List.of("group", "hosts", "replicas", ConfigSources.GROUPS);

    /** The keys that differ between two files because of the files' forms. */
    private static final Set<ConfigKey<?>> UNCOMPARED_KEYS = Set.of(BrokerConfigKeys.GROUP, GroupKeys.REPLICA_MEMORY);

    /** Returns whether the command line asks for all replicas of the machine. */
    boolean selectsMachine() {
        Optional<YamlFile> named = file.filter(Files::isRegularFile).map(YamlFile::read);
        return named.isPresent()
                && !named.get().entriesOf(ConfigSources.GROUPS).isEmpty()
                && selectedGroup().isEmpty();
    }

    private Optional<String> selectedGroup() {
        return new ConfigSources(Optional.empty(), environment, flags).selectedGroup();
    }

    /** Returns the configuration of the only replica of a process. */
    ResolvedConfig loadSelected() {
        Optional<String> owner = file.flatMap(BrokerFiles::ownerOf);
        if (owner.isPresent() && addsToEntry(owner.get())) {
            List<String> withGroup = new ArrayList<>(List.of("group=" + owner.get()));
            withGroup.addAll(flags);
            return sourcesOf(sibling(SHARED_FILE), withGroup).load(BrokerConfigKeys.ALL);
        }
        if (file.isEmpty()) {
            return new ConfigSources(Optional.empty(), environment, flags).load(BrokerConfigKeys.ALL);
        }
        return sourcesOf(file.get(), flags).load(BrokerConfigKeys.ALL);
    }

    /** Returns false for an empty file, as while it is being copied. */
    boolean hasEntries() {
        return !entryNames(file.orElseThrow()).isEmpty();
    }

    /** Returns the names of the file's entries, and of the broker groups that complete files beside it define. */
    Set<String> brokerGroups() {
        Set<String> names = new TreeSet<>(entryNames(file.orElseThrow()));
        ownFilesBeside(file.orElseThrow()).forEach((name, path) -> {
            if (!names.contains(name) && isComplete(path) && definesGroup(path, name)) {
                names.add(name);
            }
        });
        return names;
    }

    /** Returns the configuration of one of {@link #brokerGroups}. */
    ResolvedConfig loadGroup(String name) {
        Optional<Path> complete = completeFileOf(name);
        if (complete.isEmpty()) {
            return sourcesOf(file.orElseThrow(), flags).loadEntry(BrokerConfigKeys.ALL, name);
        }
        Path own = complete.get();
        if (!definesGroup(own, name)) {
            throw new ConfigException(List.of(own + ": the file must set 'group: " + name + "', or have another name"));
        }
        return sourcesOf(own, flags).load(BrokerConfigKeys.ALL);
    }

    /** Returns the {@code broker-NAME.yaml} that applies instead of the shared file. */
    Optional<Path> completeFileOf(String name) {
        return Optional.ofNullable(ownFilesBeside(file.orElseThrow()).get(name)).filter(BrokerFiles::isComplete);
    }

    /** Returns a warning for each setting of one of the two files that does not apply, because the other is used. */
    List<String> ignoredSettings(ResolvedConfig effective) {
        String name = effective.get(BrokerConfigKeys.GROUP);
        if (file.isEmpty() || !(isShared(file.get()) || ownerOf(file.get()).equals(Optional.of(name)))) {
            return List.of();
        }
        Path shared = sibling(SHARED_FILE);
        Path own = sibling(ownFileName(name));
        if (!Files.exists(shared) || !Files.exists(own)) {
            return List.of();
        }
        boolean usesEntry = !effective.groups().isEmpty();
        try {
            if (usesEntry && !isComplete(own)) {
                return List.of();
            }
            ResolvedConfig ignored = loadFileOnly(usesEntry ? own : shared, name);
            return differences(ignored, loadFileOnly(usesEntry ? shared : own, name)).stream()
                    .map(key -> ignored.origin(key) + ": " + key.name() + " does not apply to " + name
                            + ", which reads only " + (usesEntry ? shared : own) + ". Move the settings of " + own
                            + " into " + SHARED_FILE + ", and delete that file")
                    .toList();
        } catch (ConfigException | UncheckedIOException e) {
            return List.of((usesEntry ? own : shared) + " does not apply to " + name + ", and cannot be read: "
                    + e.getMessage());
        }
    }

    private static List<ConfigKey<?>> differences(ResolvedConfig ignored, ResolvedConfig used) {
        return ignored.explicitKeys().stream()
                .filter(key ->
                        !UNCOMPARED_KEYS.contains(key) && !ignored.get(key).equals(used.get(key)))
                .toList();
    }

    private static ResolvedConfig loadFileOnly(Path path, String entry) {
        return new ConfigSources(Optional.of(YamlFile.read(path)), Map.of(), List.of())
                .loadFiles(BrokerConfigKeys.ALL, entry);
    }

    private ConfigSources sourcesOf(Path path, List<String> allFlags) {
        YamlFile yaml = YamlFile.read(path);
        Set<String> entries = yaml.entriesOf(ConfigSources.GROUPS).keySet();
        Map<String, YamlFile> additions = new TreeMap<>();
        ownFilesBeside(path).forEach((name, own) -> {
            if (entries.contains(name) && !isComplete(own)) {
                additions.put(name, YamlFile.read(own));
            }
        });
        return new ConfigSources(Optional.of(yaml), additions, environment, allFlags);
    }

    /** Returns whether the named {@code broker-NAME.yaml} is missing or incomplete, and the shared file has its entry. */
    private boolean addsToEntry(String name) {
        Path own = file.orElseThrow();
        if (Files.exists(own) && isComplete(own)) {
            return false;
        }
        Path shared = sibling(SHARED_FILE);
        return Files.exists(shared) && entryNames(shared).contains(name);
    }

    /** A file that cannot be read counts as complete, so that its error does not stop the process of another broker group. */
    private static boolean isComplete(Path own) {
        try {
            return DEFINING_KEYS.stream().anyMatch(YamlFile.read(own)::hasKey);
        } catch (ConfigException | UncheckedIOException e) {
            return true;
        }
    }

    /** The packaged sample {@code broker-1.yaml} does not. An invalid file may, and loading it reports the error. */
    private static boolean definesGroup(Path own, String name) {
        try {
            return loadFileOnly(own, name).get(BrokerConfigKeys.GROUP).equals(name);
        } catch (ConfigException | UncheckedIOException e) {
            return true;
        }
    }

    private static Set<String> entryNames(Path path) {
        return YamlFile.read(path).entriesOf(ConfigSources.GROUPS).keySet();
    }

    /** Returns the files {@code broker-NAME.yaml} by NAME, if the given file is the shared one. */
    private static Map<String, Path> ownFilesBeside(Path path) {
        Map<String, Path> files = new TreeMap<>();
        if (!isShared(path)) {
            return files;
        }
        // A directory that cannot be listed can still have the files of the entries.
        String[] listed = path.toAbsolutePath().resolveSibling("").toFile().list();
        List<String> names = listed != null
                ? List.of(listed)
                : entryNames(path).stream().map(BrokerFiles::ownFileName).toList();
        names.stream()
                .map(path::resolveSibling)
                .filter(Files::exists)
                .forEach(sibling -> ownerOf(sibling).ifPresent(name -> files.put(name, sibling)));
        return files;
    }

    private static String ownFileName(String brokerGroup) {
        return "broker-" + brokerGroup + ".yaml";
    }

    private static boolean isShared(Path path) {
        return path.endsWith(SHARED_FILE);
    }

    private static Optional<String> ownerOf(Path path) {
        Matcher name = OWN_FILE.matcher(String.valueOf(path.getFileName()));
        return name.matches() ? Optional.of(name.group(1)) : Optional.empty();
    }

    private Path sibling(String name) {
        return file.orElseThrow().resolveSibling(name);
    }
}
