package io.argosy.cli.profiles;

import io.argosy.admin.ConnectionFailureProbe;
import io.argosy.benchmarks.ConnectionOptionDefaults;
import io.argosy.cli.connection.CliEnvironment;
import io.argosy.cli.connection.ClusterConnectionOptions;
import io.argosy.cli.connection.ConnectionProfile;
import io.argosy.cli.connection.ProfileStore;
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
public record LocalClusterProfile(String name, boolean isCurrent) {

    /** Returns whether starting a local cluster should write a profile. */
    public static boolean isEnabled(CliEnvironment environment) {
        return environment.profiles().isPresent()
                && !environment.profileFromEnv().equals(Optional.of(ProfileStore.NO_PROFILE));
    }

    /**
     * Writes the profile of a newly started local cluster.
     *
     * @param directory the directory with a NAME.pid file for each process of the cluster
     */
    public static LocalClusterProfile write(
            CliEnvironment environment, String name, String endpoints, Path secretFile, Path directory) {
        Map<String, String> options = Map.of(
                "endpoints",
                endpoints,
                "secret-file",
                secretFile.toAbsolutePath().toString());
        String taken = environment
                .requireProfiles()
                .saveLocalCluster(
                        new ConnectionProfile(name, options, Optional.of(directory.toAbsolutePath())),
                        LocalClusterProfile::isDefaultAddressInUse);
        ConnectionOptionDefaults variables = ConnectionOptionDefaults.fromEnvironment(environment.environment());
        boolean isOverruled = options.keySet().stream()
                .anyMatch(option -> variables.of(option).isPresent());
        return new LocalClusterProfile(
                taken, !isOverruled && environment.currentProfileName().equals(Optional.of(taken)));
    }

    /**
     * Returns whether an Argosy cluster listens at the CLI's default address. An open port is not enough, because other
     * programs use the same port, so this sends a request. Even a rejection of the request proves that the server is
     * Argosy.
     */
    private static boolean isDefaultAddressInUse() {
        if (ConnectionFailureProbe.unreachableReason(ClusterConnectionOptions.ENDPOINTS_DEFAULT)
                .isPresent()) {
            return false;
        }
        try (ArgosyClient client = ArgosyClient.builder()
                .endpoints(ClusterConnectionOptions.ENDPOINTS_DEFAULT)
                .build()) {
            client.describeCluster();
            return true;
        } catch (ArgosyException e) {
            return e instanceof ArgosyException.Refused || e instanceof ArgosyException.Busy;
        }
    }

    /** Returns the option that selects this profile with a leading space, or nothing for the default profile. */
    public String profileArgs() {
        return isCurrent ? "" : " --profile " + name;
    }
}
