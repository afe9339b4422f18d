package io.argosy.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.argosy.client.sim.LoopbackCluster;
import io.argosy.proto.v1.FetchResponse;
import io.argosy.wire.batch.BodyCompressionCodec;
import io.argosy.wire.batch.CompactBatchBuilder;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A program that has excluded zstd-jni from its dependencies. */
final class WithoutZstdTest {

    private static final String ZSTD_MAVEN_ARTIFACT = "com.github.luben:zstd-jni";
    private static final String BODY = "again and again ".repeat(100);
    private static final ClassLoader LOADER_WITHOUT_ZSTD = new WithoutZstd();

    @AutoClose
    private LoopbackCluster cluster;

    @BeforeEach
    void start() throws IOException {
        cluster = new LoopbackCluster(1);
        cluster.createTopic("t", 1);
    }

    @Test
    void otherCompressionCodecsStillWork() throws Exception {
        run(ProducerProgram.class);

        assertThat(cluster.storedMessages("t")).hasSize(2);
    }

    @Test
    void zstdBatchIsReportedAndNotSkipped() throws Exception {
        CompactBatchBuilder batch = new CompactBatchBuilder(new byte[64], "host");
        batch.add(ByteBuffer.wrap(BODY.getBytes(UTF_8)), Optional.empty(), List.of(), Map.of());
        ByteString compressed = ByteString.copyFrom(
                batch.seal(new CompactBatchBuilder.HeaderFields(0, 77, 1, 1_000, 5, 100), BodyCompressionCodec.ZSTD)
                        .toByteBuffer());
        cluster.changeResponses(
                FetchResponse.class,
                (replica, response) -> response.getRunsCount() == 0
                        ? response
                        : response.toBuilder()
                                .setRuns(0, response.getRuns(0).toBuilder().setPayload(compressed))
                                .build());
        cluster.publish("t", BODY);

        run(ConsumerProgram.class);
    }

    public static final class ProducerProgram implements Consumer<String> {
        @Override
        public void accept(String endpoints) {
            try (ArgosyClient client = LoopbackCluster.longTimeoutClient(endpoints)) {
                send(client, Compression.NONE);
                assertThatThrownBy(() -> send(client, Compression.ZSTD))
                        .isInstanceOf(ArgosyException.Refused.class)
                        .hasMessageContaining(ZSTD_MAVEN_ARTIFACT);
                send(client, Compression.LZ4);
            }
        }

        private static void send(ArgosyClient client, Compression how) {
            try (Producer producer = client.producer().compression(how).build()) {
                producer.send(Message.of("t", BODY.getBytes(UTF_8)));
            }
        }
    }

    public static final class ConsumerProgram implements Consumer<String> {
        @Override
        public void accept(String endpoints) {
            QueueRef queue = new QueueRef("t", "g1", 0);
            try (ArgosyClient client = LoopbackCluster.longTimeoutClient(endpoints);
                    PullConsumer consumer = client.pullConsumer("g").build()) {
                consumer.assign(queue, 0);

                assertThatThrownBy(() -> consumer.poll(Duration.ofSeconds(50)))
                        .isInstanceOf(ArgosyException.Refused.class)
                        .hasMessageContaining(ZSTD_MAVEN_ARTIFACT);
                assertThat(consumer.position(queue)).isZero();
            }
        }
    }

    @SuppressWarnings("unchecked") // The same class, from another loader.
    private void run(Class<? extends Consumer<String>> program) throws ReflectiveOperationException {
        Object loaded = LOADER_WITHOUT_ZSTD
                .loadClass(program.getName())
                .getConstructor()
                .newInstance();
        ((Consumer<String>) loaded).accept(cluster.endpoints());
    }

    /** Loads the client once more, and has no Zstandard for it. */
    private static final class WithoutZstd extends ClassLoader {

        WithoutZstd() {
            super(WithoutZstdTest.class.getClassLoader());
        }

        @Override
        protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (name.startsWith("com.github.luben.")) {
                throw new ClassNotFoundException(name);
            }
            if (!name.startsWith("io.argosy.client.") && !name.startsWith("io.argosy.wire.")) {
                return super.loadClass(name, resolve);
            }
            Class<?> known = findLoadedClass(name);
            if (known != null) {
                return known;
            }
            try (InputStream file = getResourceAsStream(name.replace('.', '/') + ".class")) {
                if (file == null) {
                    throw new ClassNotFoundException(name);
                }
                byte[] code = file.readAllBytes();
                return defineClass(name, code, 0, code.length);
            } catch (IOException e) {
                throw new ClassNotFoundException(name, e);
            }
        }
    }
}
