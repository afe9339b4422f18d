package io.argosy.archive.s3;

import static io.argosy.archive.s3.S3Server.ACCESS_KEY;
import static io.argosy.archive.s3.S3Server.BUCKET;
import static io.argosy.archive.s3.S3Server.SECRET_KEY;
import static io.argosy.archive.s3.S3Server.logOf;
import static io.argosy.archive.s3.S3Server.readLog;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Starts S3Proxy, which stores each object as a file. */
record S3Proxy(Path jar) implements S3Server.Product {

    private static final Pattern STARTED_LOG_LINE = Pattern.compile("Started .*\\{127\\.0\\.0\\.1:(\\d+)}");

    @Override
    public Process launch(Path directory) throws IOException {
        Path buckets = directory.toAbsolutePath().resolve("buckets");
        Files.createDirectories(buckets.resolve(BUCKET));
        Properties settings = new Properties();
        settings.putAll(Map.of(
                "s3proxy.endpoint",
                "http://127.0.0.1:0",
                "s3proxy.authorization",
                "aws-v2-or-v4",
                "s3proxy.identity",
                ACCESS_KEY,
                "s3proxy.credential",
                SECRET_KEY,
                "jclouds.provider",
                "filesystem-nio2",
                "jclouds.identity",
                ACCESS_KEY,
                "jclouds.credential",
                SECRET_KEY,
                "jclouds.filesystem.basedir",
                buckets.toString()));
        Path settingsFile = directory.resolve("s3proxy.properties");
        try (OutputStream out = Files.newOutputStream(settingsFile)) {
            settings.store(out, null);
        }
        return new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx512m",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UnlockDiagnosticVMOptions",
                        "-XX:-BytecodeVerificationRemote",
                        "-Daws.disableEc2Metadata=true",
                        "-jar",
                        jar.toString(),
                        "--properties",
                        settingsFile.toString())
                .redirectErrorStream(true)
                .redirectOutput(logOf(directory).toFile())
                .start();
    }

    @Override
    public OptionalInt readyPort(Path directory) throws IOException {
        Matcher listening = STARTED_LOG_LINE.matcher(readLog(directory));
        return listening.find() ? OptionalInt.of(Integer.parseInt(listening.group(1))) : OptionalInt.empty();
    }
}
