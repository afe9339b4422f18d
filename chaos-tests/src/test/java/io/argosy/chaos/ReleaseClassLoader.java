package io.argosy.chaos;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Loads the servers and the client of an earlier release, and links test classes against them. No current production
 * class is visible through it. Third-party libraries are shared with the test.
 */
final class ReleaseClassLoader extends URLClassLoader {

    final int featureLevel;
    private final List<Path> jars;

    ReleaseClassLoader(Release release) throws IOException {
        super(release.name(), new URL[0], Release.class.getClassLoader());
        featureLevel = release.featureLevel;
        jars = List.of(release.unpackClient(), release.unpack());
        for (Path jar : jars) {
            addURL(jar.toUri().toURL());
        }
        addURL(Release.class.getProtectionDomain().getCodeSource().getLocation());
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.startsWith("io.argosy.")) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            return loaded != null ? loaded : findClass(name);
        }
    }

    @Override
    public void close() throws IOException {
        super.close();
        for (Path jar : jars) {
            Files.delete(jar);
        }
    }
}
