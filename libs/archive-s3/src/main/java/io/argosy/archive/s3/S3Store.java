package io.argosy.archive.s3;

import io.argosy.archive.ObjectContent;
import io.argosy.archive.ObjectStore;
import io.argosy.archive.StoreOptions;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;

/** Stores objects in an S3 bucket. Credentials come from the default provider chain of the AWS SDK. */
final class S3Store implements ObjectStore {

    private static final int PAGE_KEYS_MAX = 1_000;
    private static final int NOT_FOUND = 404;
    private static final int CONFLICT = 409;
    private static final int PRECONDITION_FAILED = 412;
    private static final int RANGE_NOT_SATISFIABLE = 416;
    private static final int NOT_IMPLEMENTED = 501;

    private final S3Location location;
    private final String createOnlyHeaderName;
    private final String createOnlyHeaderValue;
    private final S3Client client;
    private final Consumer<String> warningListener;
    private final AtomicBoolean bucketVersioningWarningIssued = new AtomicBoolean();

    S3Store(S3Location location, StoreOptions options, Consumer<String> warningListener) throws IOException {
        this.warningListener = warningListener;
        this.location = location;
        String[] header = options.s3CreateOnlyHeader().split(":", 2);
        this.createOnlyHeaderName = header[0];
        this.createOnlyHeaderValue = header[1].strip();
        try {
            this.client = newClient(options);
        } catch (SdkException e) {
            throw new IOException(
                    "cannot open " + location + "; check that the S3 region is configured: " + e.getMessage(), e);
        }
    }

    @Override
    public boolean create(String key, ObjectContent content) throws IOException {
        PutObjectRequest request = PutObjectRequest.builder()
                .bucket(location.bucket())
                .key(location.prefix() + key)
                .contentMD5(md5Of(content))
                .overrideConfiguration(override -> override.putHeader(createOnlyHeaderName, createOnlyHeaderValue))
                .build();
        try {
            client.putObject(
                    request,
                    RequestBody.fromContentProvider(content::open, content.sizeBytes(), "application/octet-stream"));
            return true;
        } catch (SdkException e) {
            // Status 409 is ambiguous. Amazon S3 sends it while a competing upload is in flight, and other stores send
            // it if the key exists. So check whether the object exists.
            if (statusOf(e) == PRECONDITION_FAILED
                    || (statusOf(e) == CONFLICT && get(key, 0, 1).isPresent())) {
                return false;
            }
            IOException failure = toIoException("write", key, e);
            if (statusOf(e) == NOT_IMPLEMENTED || hasCode(e, "NotImplemented")) {
                throw new IOException(
                        failure.getMessage() + ". If the store lacks the header " + createOnlyHeaderName
                                + ", set backup.s3.createOnlyHeader, for example to 'x-oss-forbid-overwrite: true' for"
                                + " Alibaba OSS or 'x-cos-forbid-overwrite: true' for Tencent COS",
                        e);
            }
            throw failure;
        }
    }

    @Override
    public Optional<byte[]> get(String key, long position, int length) throws IOException {
        GetObjectRequest request = GetObjectRequest.builder()
                .bucket(location.bucket())
                .key(location.prefix() + key)
                .range("bytes=" + position + "-" + (position + length - 1))
                .build();
        try {
            // Read the object's body inside the SDK call, so that the call's timeout also covers the download.
            return Optional.of(client.getObject(request, (response, body) -> read(response, body, position, length)));
        } catch (SdkException e) {
            if (statusOf(e) == RANGE_NOT_SATISFIABLE) {
                return Optional.of(new byte[0]);
            }
            if (isNoSuchKey(e)) {
                return Optional.empty();
            }
            throw toIoException("read", key, e);
        }
    }

    /** The socket timeout limits each read of the body. A transformer would let the SDK repeat the reader, and hide its exceptions. */
    @Override
    public boolean read(String key, ContentReader reader) throws IOException {
        try (ResponseInputStream<GetObjectResponse> body =
                client.getObject(request -> request.bucket(location.bucket()).key(location.prefix() + key))) {
            Long sizeBytes = body.response().contentLength();
            if (sizeBytes == null) {
                body.abort();
                return ObjectStore.super.read(key, reader);
            }
            try {
                reader.read(body, sizeBytes);
            } catch (IOException | RuntimeException e) {
                body.abort(); // Closing would download the rest.
                throw e;
            }
            return true;
        } catch (SdkException e) {
            if (isNoSuchKey(e)) {
                return false;
            }
            throw toIoException("read", key, e);
        }
    }

    @Override
    public List<ListedObject> list(String directory, String afterKey, int limit) throws IOException {
        ListObjectsV2Request.Builder request = listRequest(directory).maxKeys(Math.min(limit, PAGE_KEYS_MAX));
        if (!afterKey.isEmpty()) {
            request.startAfter(location.prefix() + afterKey);
        }
        try {
            List<ListedObject> objects = new ArrayList<>();
            for (ListObjectsV2Response page : client.listObjectsV2Paginator(request.build())) {
                page.contents().stream()
                        // Some tools represent a directory as an empty object.
                        .filter(object -> !object.key().endsWith("/"))
                        .limit(limit - objects.size())
                        .forEach(object -> objects.add(new ListedObject(
                                object.key().substring(location.prefix().length()), object.size())));
                if (objects.size() == limit) {
                    break;
                }
            }
            return objects;
        } catch (SdkException e) {
            throw toIoException("list", directory, e);
        }
    }

    @Override
    public List<String> listDirectories(String directory) throws IOException {
        int start = location.prefix().length() + directory.length();
        try {
            return client.listObjectsV2Paginator(listRequest(directory).build()).commonPrefixes().stream()
                    .map(common ->
                            common.prefix().substring(start, common.prefix().length() - 1))
                    .sorted()
                    .toList();
        } catch (SdkException e) {
            throw toIoException("list", directory, e);
        }
    }

    @Override
    public void delete(String key) throws IOException {
        try {
            var response = client.deleteObject(
                    request -> request.bucket(location.bucket()).key(location.prefix() + key));
            if (Boolean.TRUE.equals(response.deleteMarker()) && !bucketVersioningWarningIssued.getAndSet(true)) {
                warningListener.accept(
                        "the bucket of " + location + " has versioning, so expired backup objects stay in it"
                                + " unless it has lifecycle rules for NoncurrentVersionExpiration and ExpiredObjectDeleteMarker");
            }
        } catch (SdkException e) {
            if (!isNoSuchKey(e)) {
                throw toIoException("delete", key, e);
            }
        }
    }

    @Override
    public void close() {
        client.close();
    }

    @Override
    public String toString() {
        return location.toString();
    }

    private static S3Client newClient(StoreOptions options) {
        Optional<URI> endpoint = options.s3Endpoint().map(URI::create);
        Apache5HttpClient.Builder http = Apache5HttpClient.builder();
        if (endpoint.filter(uri -> uri.getHost().matches("localhost|127(\\.\\d+){3}|\\[::1]"))
                .isPresent()) {
            // Bypass any HTTP proxy for a local endpoint: the proxy would connect to its own loopback address.
            http.proxyConfiguration(ProxyConfiguration.builder()
                    .useSystemPropertyValues(false)
                    .useEnvironmentVariableValues(false)
                    .build());
        }
        S3ClientBuilder builder = S3Client.builder()
                .httpClientBuilder(http)
                .overrideConfiguration(override -> override.apiCallTimeout(options.requestTimeout()))
                .forcePathStyle(options.s3PathStyle())
                // Several S3-compatible servers reject the checksums that the AWS SDK appends to uploads by default.
                // The Content-MD5 header protects uploads instead.
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false));
        endpoint.ifPresent(builder::endpointOverride);
        // An S3-compatible server usually has no regions. Set one anyway, or the SDK would query EC2 metadata for it.
        options.s3Region()
                .or(() -> endpoint.map(uri -> System.getenv().getOrDefault("AWS_REGION", "us-east-1")))
                .map(Region::of)
                .ifPresent(builder::region);
        return builder.build();
    }

    private static byte[] read(GetObjectResponse response, AbortableInputStream body, long position, int length)
            throws IOException {
        if (position > 0 && response.contentRange() == null) {
            throw new IOException("the server ignores the Range header");
        }
        byte[] bytes;
        if (response.contentLength() == null) {
            bytes = body.readNBytes(length);
        } else {
            bytes = new byte[(int) Math.min(length, response.contentLength())];
            if (body.readNBytes(bytes, 0, bytes.length) < bytes.length) {
                throw new EOFException("the response ended early");
            }
        }
        if (body.read() >= 0) {
            body.abort();
        }
        return bytes;
    }

    private ListObjectsV2Request.Builder listRequest(String directory) {
        return ListObjectsV2Request.builder()
                .bucket(location.bucket())
                .prefix(location.prefix() + directory)
                .delimiter("/");
    }

    private static int statusOf(SdkException failure) {
        return failure instanceof AwsServiceException response ? response.statusCode() : 0;
    }

    /**
     * Returns whether the object does not exist. Status 404 alone does not prove that, because a missing bucket or a
     * proxy's error page has the same status.
     */
    private static boolean isNoSuchKey(SdkException failure) {
        return statusOf(failure) == NOT_FOUND && hasCode(failure, "NoSuchKey");
    }

    private static boolean hasCode(SdkException failure, String code) {
        return failure instanceof AwsServiceException response
                && response.awsErrorDetails() != null
                && code.equals(response.awsErrorDetails().errorCode());
    }

    private IOException toIoException(String action, String key, SdkException cause) {
        String reason = String.valueOf(cause.getMessage());
        if (cause instanceof AwsServiceException response
                && response.awsErrorDetails() != null
                && response.awsErrorDetails().errorCode() != null) {
            reason = response.awsErrorDetails().errorCode() + ": " + reason;
        } else if (reason.startsWith("Unable to load credentials")) {
            // Replace the SDK's error message, which takes about 2,000 characters to list every credentials provider
            // that it tried.
            reason = "no AWS credentials were found. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use a"
                    + " profile, an instance role or a web identity";
        }
        return new IOException("cannot " + action + " " + location + key + ": " + reason, cause);
    }

    private static String md5Of(ObjectContent content) throws IOException {
        try {
            MessageDigest md5 = MessageDigest.getInstance("MD5");
            content.open().transferTo(new DigestOutputStream(OutputStream.nullOutputStream(), md5));
            return Base64.getEncoder().encodeToString(md5.digest());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM lacks MD5", e);
        }
    }
}
