package io.argosy.cli.profiles;

import io.argosy.admin.Reachability;
import io.argosy.benchmarks.OptionDefaults;
import io.argosy.cli.connection.CommonOptions;
import io.argosy.cli.connection.Profile;
import io.argosy.cli.connection.Profiles;
import io.argosy.cli.connection.Surroundings;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/**
 * The profile of a cluster that {@code argosy dev} or {@code cluster.sh} has started.
 *
 * @param isCurrent whether commands reach the cluster without {@code --profile}
 */
public record LocalProfile(String name, boolean isCurrent) {

    /** Whether starts write a profile at all. */
    public static boolean isWanted(Surroundings around) {
        return around.profiles().isPresent() && !around.profileOfShell().equals(Optional.of(Profiles.NONE));
    }

    /** @param folder with a file NAME.pid for each process of the cluster */
    public static LocalProfile write(Surroundings around, String name, String endpoints, Path secretFile, Path folder) {
        Map<String, String> options = Map.of(
                "endpoints",
                endpoints,
                "secret-file",
                secretFile.toAbsolutePath().toString());
        String taken = around.requireProfiles()
                .started(
                        new Profile(name, options, Optional.of(folder.toAbsolutePath())), LocalProfile::defaultIsTaken);
        OptionDefaults variables = OptionDefaults.in(around.environment());
        boolean isOverruled = options.keySet().stream()
                .anyMatch(option -> variables.of(option).isPresent());
        return new LocalProfile(taken, !isOverruled && around.current().equals(Optional.of(taken)));
    }

    /** Other programs like that port too, so it is asked. A server that refuses the question has understood it. */
    private static boolean defaultIsTaken() {
        if (Reachability.problem(CommonOptions.ENDPOINTS_DEFAULT).isPresent()) {
            return false;
        }
        try (ArgosyClient client = ArgosyClient.builder()
                .endpoints(CommonOptions.ENDPOINTS_DEFAULT)
                .build()) {
            client.describeCluster();
            return true;
        } catch (ArgosyException e) {
            return e instanceof ArgosyException.Refused || e instanceof ArgosyException.Busy;
        }
    }

    /** What follows {@code argosy} in a command for the cluster: nothing, or the option with a space before it. */
    public String words() {
        return isCurrent ? "" : " --profile " + name;
    }
}
