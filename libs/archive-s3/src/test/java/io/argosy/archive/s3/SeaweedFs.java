package io.argosy.archive.s3;

import static io.argosy.archive.s3.S3Server.ACCESS_KEY;
import static io.argosy.archive.s3.S3Server.BUCKET;
import static io.argosy.archive.s3.S3Server.REGION;
import static io.argosy.archive.s3.S3Server.SECRET_KEY;
import static io.argosy.archive.s3.S3Server.logOf;

import io.argosy.wire.testing.FreePort;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/** Starts all servers of SeaweedFS in one process, on loopback ports. */
final class SeaweedFs implements S3Server.Product {

    private static final String IDENTITIES = """
            {"identities": [{"name": "test", "credentials": [{"accessKey": "%s", "secretKey": "%s"}], "actions": ["Admin"]}]}
            """.formatted(ACCESS_KEY, SECRET_KEY);

    private final Path program;
    private final int s3Port = FreePort.address().getPort();

    SeaweedFs(Path program) {
        this.program = program;
    }

    @Override
    public Process launch(Path directory) throws IOException {
        Path data = Files.createDirectories(directory.resolve("data")).toAbsolutePath();
        Path identities = Files.writeString(directory.resolve("identities.json"), IDENTITIES)
                .toAbsolutePath();
        // The names of the sockets are relative, because such a path can have only about 100 characters.
        List<String> command = new ArrayList<>(List.of(
                program.toString(),
                "-logtostderr",
                "server",
                "-dir=" + data,
                "-ip=127.0.0.1",
                "-master.telemetry=false",
                "-master.volumeSizeLimitMB=1024",
                "-volume.max=64",
                "-volume.minFreeSpace=0",
                "-filer.localSocket=filer.sock",
                "-s3",
                "-s3.config=" + identities,
                "-s3.localSocket=s3.sock",
                "-s3.port.iceberg=0",
                "-s3.port=" + s3Port));
        for (String port : List.of(
                "master.port",
                "master.port.grpc",
                "volume.port",
                "volume.port.grpc",
                "filer.port",
                "filer.port.grpc",
                "s3.port.grpc")) {
            command.add("-" + port + "=" + FreePort.address().getPort());
        }
        return new ProcessBuilder(command)
                .directory(data.toFile())
                .redirectErrorStream(true)
                .redirectOutput(logOf(directory).toFile())
                .start();
    }

    /** Creates the bucket, which fails until all servers run. */
    @Override
    public OptionalInt readyPort(Path directory) {
        var withoutProxy = ProxyConfiguration.builder()
                .useSystemPropertyValues(false)
                .useEnvironmentVariableValues(false)
                .build();
        try (S3Client client = S3Client.builder()
                .httpClientBuilder(Apache5HttpClient.builder().proxyConfiguration(withoutProxy))
                .endpointOverride(URI.create("http://127.0.0.1:" + s3Port))
                .region(Region.of(REGION))
                .credentialsProvider(
                        StaticCredentialsProvider.create(AwsBasicCredentials.create(ACCESS_KEY, SECRET_KEY)))
                .forcePathStyle(true)
                .build()) {
            if (client.listBuckets().buckets().isEmpty()) {
                client.createBucket(request -> request.bucket(BUCKET));
            }
            return OptionalInt.of(s3Port);
        } catch (SdkException notReady) {
            return OptionalInt.empty();
        }
    }
}
