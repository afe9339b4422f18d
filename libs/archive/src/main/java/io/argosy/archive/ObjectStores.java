package io.argosy.archive;

import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.ServiceLoader;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Opens object stores by URL: {@code file:/path}, an absolute path, or the scheme of an installed provider. */
public final class ObjectStores {

    /** Requires two characters, so that a Windows drive letter is not taken for a scheme. */
    private static final Pattern SCHEME = Pattern.compile("([A-Za-z][A-Za-z0-9+.-]+):");

    private ObjectStores() {}

    /**
     * Opens a store without sending a request to it.
     *
     * @throws IllegalArgumentException if the URL is invalid
     */
    public static ObjectStore open(String url, StoreOptions options) throws IOException {
        validate(url);
        return schemeOf(url).equals("file")
                ? new DirectoryStore(pathOf(url))
                : providerOf(url).open(url, options);
    }

    /**
     * Checks that a URL is well-formed and that its scheme is supported.
     *
     * @throws IllegalArgumentException if the URL is invalid
     */
    public static void validate(String url) {
        if (schemeOf(url).equals("file")) {
            pathOf(url);
        } else {
            providerOf(url).validate(url);
        }
    }

    private static String schemeOf(String url) {
        Matcher scheme = SCHEME.matcher(url);
        return scheme.lookingAt() ? scheme.group(1).toLowerCase(Locale.ROOT) : "file";
    }

    private static Path pathOf(String url) {
        String path = url;
        if (SCHEME.matcher(url).lookingAt()) {
            path = url.substring("file:".length()).replaceFirst("^//(localhost)?/", "/");
            // Only %XX is an escape. A space, a plus sign or any other percent sign stands for itself.
            path = URLDecoder.decode(
                    path.replaceAll("%(?!\\p{XDigit}{2})", "%25").replace("+", "%2B"), StandardCharsets.UTF_8);
            path = path.replaceFirst("^/([A-Za-z]:/)", "$1");
        }
        if (path.startsWith("//") || !Path.of(path).isAbsolute()) {
            throw new IllegalArgumentException("Invalid backup URL '" + url
                    + "': a directory must be an absolute path, for example file:/mnt/backup.");
        }
        return Path.of(path);
    }

    private static ObjectStoreProvider providerOf(String url) {
        String scheme = schemeOf(url);
        List<String> supported = new ArrayList<>(List.of("file"));
        for (ObjectStoreProvider provider :
                ServiceLoader.load(ObjectStoreProvider.class, ObjectStores.class.getClassLoader())) {
            if (provider.scheme().equals(scheme)) {
                return provider;
            }
            supported.add(provider.scheme());
        }
        throw new IllegalArgumentException("Invalid backup URL: the scheme '" + scheme
                + "' is not supported. This installation supports: " + String.join(", ", supported) + ".");
    }
}
