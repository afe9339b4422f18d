package io.argosy.cli.connection;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.FileErrorText;
import io.argosy.wire.text.TextFileDecoder;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Stores a user's connection profiles in one directory, as one NAME.yaml file each. Two more files determine the
 * default profile. The file {@code chosen} names the profile that the user selected, and always takes precedence. The
 * file {@code started} names the profile of a locally started cluster, and applies only while that cluster runs.
 *
 * <p>All methods throw {@link CommandFailure} if a file cannot be read or written.
 */
public final class ProfileStore {

    /** The reserved name that means "use no profile". */
    public static final String NO_PROFILE = "none";

    private static final Pattern NAME_PATTERN = Pattern.compile("[\\p{L}\\p{N}][\\p{L}\\p{N}._-]{0,63}");
    private static final String EXTENSION = ".yaml";
    private static final String SELECTED_PROFILE_FILE = "chosen";
    private static final String LOCAL_PROFILE_FILE = "started";

    private final Path directory;
    private final Path home;

    private ProfileStore(Path directory, Path home) {
        this.directory = directory;
        this.home = home;
    }

    /** Returns the profiles in the XDG configuration directory, or empty if the user has no home directory. */
    public static Optional<ProfileStore> of(Map<String, String> environment, String systemHome) {
        Optional<Path> home = absolutePath(environment.getOrDefault("HOME", "")).or(() -> absolutePath(systemHome));
        return absolutePath(environment.getOrDefault("XDG_CONFIG_HOME", ""))
                .or(() -> home.map(path -> path.resolve(".config")))
                .map(config -> new ProfileStore(config.resolve("argosy"), home.orElse(config)));
    }

    private static Optional<Path> absolutePath(String text) {
        return Optional.of(Path.of(text)).filter(Path::isAbsolute);
    }

    /** Returns the path of the profile's file, which need not exist. */
    public Path file(String name) {
        CommandFailure.throwUsageErrorIf(
                !isValidName(name),
                "invalid profile name '" + name + "': use up to 64 letters, digits, '.', '_' and '-'. The name '"
                        + NO_PROFILE + "' is reserved");
        return directory.resolve(name + EXTENSION);
    }

    /** Returns the directory of the sessions that {@code argosy login} has saved. */
    Path loginDirectory() {
        return directory.resolve("logins");
    }

    private static boolean isValidName(String name) {
        return NAME_PATTERN.matcher(name).matches() && !name.equals(NO_PROFILE);
    }

    /** Returns the profile names in alphabetical order. */
    public List<String> names() {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith(EXTENSION))
                    .map(name -> name.substring(0, name.length() - EXTENSION.length()))
                    .filter(ProfileStore::isValidName)
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw CommandFailure.failed("cannot read the profiles in " + directory + ": " + FileErrorText.describe(e));
        }
    }

    /** Reads a profile, whether or not its cluster is running. */
    public ConnectionProfile read(String name) {
        return ConnectionProfile.read(name, existingFile(name), home);
    }

    private Path existingFile(String name) {
        Path file = file(name);
        CommandFailure.throwUsageErrorIf(
                !Files.exists(file),
                "there is no profile '" + name + "' in " + directory
                        + "; 'argosy profile list' lists the profiles, and 'argosy profile use' selects one");
        return file;
    }

    /**
     * Reads a profile in order to connect with it. Fails if the profile belongs to a locally started cluster that has
     * stopped, because another cluster may now listen at the same address.
     */
    ConnectionProfile readForConnecting(String name) {
        ConnectionProfile profile = read(name);
        if (profile.isClusterStopped()) {
            throw CommandFailure.unreachable("the cluster of profile '" + name + "' is not running (data in "
                    + profile.clusterDirectory().orElseThrow()
                    + "); start it again, or select another profile with 'argosy profile use'");
        }
        return profile;
    }

    /** Returns the name of the profile that commands use by default. */
    public Optional<String> currentProfileName() {
        return readProfileName(SELECTED_PROFILE_FILE)
                .or(() -> readProfileName(LOCAL_PROFILE_FILE).filter(this::isClusterRunning));
    }

    /** Returns the profile that would be the default if its local cluster were still running. */
    Optional<ConnectionProfile> profileOfStoppedCluster() {
        return readProfileName(LOCAL_PROFILE_FILE)
                .flatMap(this::localProfile)
                .filter(ConnectionProfile::isClusterStopped);
    }

    private boolean isClusterRunning(String name) {
        return localProfile(name).filter(profile -> !profile.isClusterStopped()).isPresent();
    }

    private boolean isClusterStopped(String name) {
        return localProfile(name).filter(ConnectionProfile::isClusterStopped).isPresent();
    }

    /** Returns the profile if it is valid and belongs to a locally started cluster. */
    private Optional<ConnectionProfile> localProfile(String name) {
        try {
            return Optional.of(read(name))
                    .filter(profile -> profile.clusterDirectory().isPresent());
        } catch (CommandFailure goneOrWrong) {
            return Optional.empty();
        }
    }

    /** @param name the profile's name, or {@link #NO_PROFILE} to use no profile */
    public void setDefault(String name) {
        if (name.equals(NO_PROFILE)) {
            delete(directory.resolve(SELECTED_PROFILE_FILE));
            delete(directory.resolve(LOCAL_PROFILE_FILE));
        } else {
            write(directory.resolve(SELECTED_PROFILE_FILE), read(name).name() + "\n");
        }
    }

    /** Saves the profile, replacing any profile with the same name. */
    public void save(ConnectionProfile profile) {
        write(file(profile.name()), profile.yaml());
    }

    /** Deletes the profile, and deselects it if it is the default. */
    public void remove(String name) {
        Path file = existingFile(name);
        for (String choice : List.of(SELECTED_PROFILE_FILE, LOCAL_PROFILE_FILE)) {
            if (readProfileName(choice).equals(Optional.of(name))) {
                delete(directory.resolve(choice));
            }
        }
        delete(file);
    }

    /**
     * Saves the connection profile of a newly started local cluster, and normally makes it the default profile. The
     * default is left unchanged if commands already reach another cluster by default.
     *
     * @param wanted the profile; its name gets a numeric suffix if that name is already in use
     * @param defaultIsTaken whether a cluster is listening at the address that commands use without a profile
     * @return the name under which the profile was saved
     */
    public String saveLocalCluster(ConnectionProfile wanted, BooleanSupplier defaultIsTaken) {
        try (FileChannel lock = FileChannel.open(
                Files.createDirectories(directory).resolve(".lock"),
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE)) {
            lock.lock(); // Clusters that start at the same moment must not take the same name.
            String name = chooseProfileName(wanted);
            boolean chosenHasEnded = readProfileName(SELECTED_PROFILE_FILE)
                    .filter(this::isClusterStopped)
                    .isPresent();
            Optional<String> before = readProfileName(LOCAL_PROFILE_FILE).filter(this::isClusterRunning);
            save(new ConnectionProfile(name, wanted.options(), wanted.clusterDirectory()));
            if (chosenHasEnded) {
                setDefault(name);
            }
            if (wanted.endpoints().equals(ClusterConnectionOptions.ENDPOINTS_DEFAULT)) {
                write(directory.resolve(LOCAL_PROFILE_FILE), name + "\n");
            } else if (before.isEmpty() || before.get().equals(name)) {
                if (defaultIsTaken.getAsBoolean()) {
                    delete(directory.resolve(LOCAL_PROFILE_FILE));
                } else {
                    write(directory.resolve(LOCAL_PROFILE_FILE), name + "\n");
                }
            }
            return name;
        } catch (IOException e) {
            throw writeFailure(directory, e);
        }
    }

    private String chooseProfileName(ConnectionProfile wanted) {
        List<String> names = names();
        for (String name : names) {
            if (localProfile(name).flatMap(ConnectionProfile::clusterDirectory).equals(wanted.clusterDirectory())) {
                return name;
            }
        }
        String name = wanted.name();
        for (int number = 2; names.contains(name) && !isClusterStopped(name); number++) {
            name = wanted.name() + "-" + number;
        }
        return name;
    }

    private Optional<String> readProfileName(String choice) {
        Path file = directory.resolve(choice);
        try {
            return Files.exists(file)
                    ? Optional.of(TextFileDecoder.read(file).strip()).filter(name -> !name.isEmpty())
                    : Optional.empty();
        } catch (IOException e) {
            throw CommandFailure.usage("cannot read " + file + ": " + FileErrorText.describe(e));
        }
    }

    /** Replaces the file atomically, so that a concurrent command reads either the old or the new content. */
    private void write(Path file, String text) {
        Path temporary = directory.resolve("." + ProcessHandle.current().pid() + ".new");
        try {
            Files.createDirectories(directory);
            Files.move(Files.writeString(temporary, text), file, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw writeFailure(file, e);
        }
    }

    private static void delete(Path file) {
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            throw CommandFailure.failed("cannot delete " + file + ": " + FileErrorText.describe(e));
        }
    }

    private static CommandFailure writeFailure(Path where, IOException failure) {
        return CommandFailure.failed("cannot write " + where + ": " + FileErrorText.describe(failure));
    }
}
