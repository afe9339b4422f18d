import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TimeZone;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Copies jars without the native libraries of other platforms, which are three quarters of their size. A single file
 * that {@code java} runs as it is. Equal jars give equal copies.
 */
final class NativeLibraries {

    private static final Pattern NATIVE = Pattern.compile(".*\\.(so|dll|dylib|jnilib)");

    private static final String LINUX_X64 = "linux/amd64/|-linux64\\.|linux_x86_64\\.|epoll_x86_64\\.";
    private static final String LINUX_ARM64 = "linux/aarch64/|-linux-aarch64\\.|linux_aarch_64\\.|epoll_aarch_64\\.";

    /**
     * How the libraries name a platform, as a part of a path or of a file's name. RocksDB has a second one for Alpine
     * and others with the C library musl; all others run with both.
     */
    private static final Map<String, Pattern> PLATFORMS = Map.of(
            "linux-x64", Pattern.compile(".*(" + LINUX_X64 + "|-linux64-musl\\.).*"),
            "linux-x64-glibc", Pattern.compile(".*(" + LINUX_X64 + ").*"),
            "linux-arm64", Pattern.compile(".*(" + LINUX_ARM64 + "|-linux-aarch64-musl\\.).*"),
            "linux-arm64-glibc", Pattern.compile(".*(" + LINUX_ARM64 + ").*"),
            "macos-arm64", Pattern.compile(".*(darwin/aarch64/|-osx-arm64\\.|osx_aarch_64\\.).*"));

    private NativeLibraries() {}

    /**
     * Wants the folder with the jars, the folder for the copies, and platforms with commas between them. With a fourth
     * folder: the native libraries of this machine's platform come there as well, as files.
     */
    public static void main(String[] args) throws IOException {
        List<String> platforms = List.of(args[2].split(","));
        for (String platform : platforms) {
            if (!PLATFORMS.containsKey(platform)) {
                System.err.println("no platform '" + platform + "'; there are: "
                        + PLATFORMS.keySet().stream().sorted().collect(Collectors.joining(", ")));
                System.exit(2);
            }
        }
        // The timestamps in a copy depend on the time zone.
        TimeZone.setDefault(TimeZone.getTimeZone("UTC"));
        List<Path> jars;
        try (Stream<Path> files = Files.list(Path.of(args[0]))) {
            jars = files.filter(file -> file.toString().endsWith(".jar")).sorted().toList();
        }
        for (Path jar : jars) {
            copy(jar, Path.of(args[1]).resolve(jar.getFileName()), platforms);
            if (args.length > 3) {
                unpack(jar, Path.of(args[3]));
            }
        }
    }

    /** Deletes from a copy, so that the remaining entries are not compressed again. */
    private static void copy(Path jar, Path copy, List<String> platforms) throws IOException {
        Files.copy(jar, copy);
        try (ZipFile from = new ZipFile(jar.toFile());
                FileSystem to = FileSystems.newFileSystem(copy)) {
            for (ZipEntry entry : Collections.list(from.entries())) {
                if (!isWanted(entry.getName(), platforms)) {
                    Files.delete(to.getPath(entry.getName()));
                }
            }
        }
    }

    private static void unpack(Path jar, Path folder) throws IOException {
        List<String> platforms = List.of(
                System.getProperty("os.arch").equals("aarch64") ? "linux-arm64-glibc" : "linux-x64-glibc");
        try (ZipFile from = new ZipFile(jar.toFile())) {
            for (ZipEntry entry : Collections.list(from.entries())) {
                if (NATIVE.matcher(entry.getName()).matches() && isWanted(entry.getName(), platforms)) {
                    Path file = Path.of(entry.getName()).getFileName();
                    Files.copy(from.getInputStream(entry), Files.createDirectories(folder).resolve(file));
                }
            }
        }
    }

    private static boolean isWanted(String name, List<String> platforms) {
        return !NATIVE.matcher(name).matches()
                || platforms.stream().anyMatch(platform -> PLATFORMS.get(platform).matcher(name).matches());
    }
}
