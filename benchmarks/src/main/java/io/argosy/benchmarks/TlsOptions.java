package io.argosy.benchmarks;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** How all commands encrypt their connections; what is not said there is looked up in the environment. */
public final class TlsOptions {

    @Option(names = "--tls", description = "Encrypt connections to the cluster's client ports (default: $ARGOSY_TLS)")
    private boolean tls;

    @Option(
            names = "--tls-ca",
            paramLabel = "FILE",
            description = "PEM file with the authority to trust, or with the server's own certificate; implies --tls"
                    + " (default: $ARGOSY_TLS_CA)")
    private @Nullable Path authority;

    @Option(
            names = "--tls-insecure",
            description = "Take any certificate, such as the one a server makes at its start; implies --tls (default:"
                    + " $ARGOSY_TLS_INSECURE)")
    private boolean insecure;

    @Option(
            names = "--tls-certificate",
            paramLabel = "FILE",
            description = "PEM file with a certificate to show, such as 'argosy tls client' makes; implies --tls"
                    + " (default: $ARGOSY_TLS_CERTIFICATE)")
    private @Nullable Path certificate;

    @Option(names = "--tls-key", paramLabel = "FILE", description = "PEM file with its key (default: $ARGOSY_TLS_KEY)")
    private @Nullable Path key;

    /** For picocli. */
    public TlsOptions() {}

    private static boolean isSet(String name) {
        return Boolean.parseBoolean(System.getenv(name));
    }

    private static Optional<Path> file(@Nullable Path given, String name) {
        return Optional.ofNullable(given)
                .or(() -> Optional.ofNullable(System.getenv(name))
                        .filter(text -> !text.isBlank())
                        .map(Path::of));
    }

    /** Whether connections to client ports are encrypted. */
    public boolean isOn() {
        return tls
                || isSet("ARGOSY_TLS")
                || isInsecure()
                || authority().isPresent()
                || certificate().isPresent();
    }

    /** Whether any certificate is taken. An authority on the command line counts more than the environment. */
    public boolean isInsecure() {
        return insecure || (authority == null && isSet("ARGOSY_TLS_INSECURE"));
    }

    /** To trust. */
    public Optional<Path> authority() {
        return authority == null && isInsecure() ? Optional.empty() : file(authority, "ARGOSY_TLS_CA");
    }

    /** Files of a certificate. A type of its own, since drivers of other systems run without Argosy's other modules. */
    public record Shown(Path certificateChain, Path key) {}

    /** To show. */
    public Optional<Shown> certificate() {
        return file(certificate, "ARGOSY_TLS_CERTIFICATE")
                .flatMap(chain -> file(key, "ARGOSY_TLS_KEY").map(its -> new Shown(chain, its)));
    }

    /** What is wrong with them. */
    public Optional<String> problem() {
        if (authority != null && insecure) {
            return Optional.of("--tls-ca and --tls-insecure exclude each other");
        }
        Optional<Path> trusted = authority().filter(file -> !Files.isReadable(file));
        if (trusted.isPresent()) {
            return Optional.of("--tls-ca: cannot read " + trusted.get());
        }
        return file(certificate, "ARGOSY_TLS_CERTIFICATE").isPresent()
                        != file(key, "ARGOSY_TLS_KEY").isPresent()
                ? Optional.of("--tls-certificate and --tls-key go together")
                : Optional.empty();
    }

    /** The same, for another command. */
    public List<String> words() {
        List<String> words = new ArrayList<>();
        if (isOn()) {
            words.add("--tls");
        }
        if (isInsecure()) {
            words.add("--tls-insecure");
        }
        authority().ifPresent(file -> words.add("--tls-ca=" + file));
        certificate().ifPresent(files -> {
            words.add("--tls-certificate=" + files.certificateChain());
            words.add("--tls-key=" + files.key());
        });
        return words;
    }
}
