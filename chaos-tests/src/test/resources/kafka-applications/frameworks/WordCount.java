import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.WindowStore;

/**
 * Counts the words of the topic "lines", in total and per hour, until it is stopped. The stores have no cache, so every
 * update reaches their changelogs. Arguments: the bootstrap servers and the state directory.
 */
public class WordCount {
    public static void main(String[] arguments) {
        StreamsBuilder builder = new StreamsBuilder();
        KGroupedStream<String, String> words = builder.stream("lines", Consumed.with(Serdes.String(), Serdes.String()))
                .flatMapValues(line -> List.of(line.split(" ")))
                .groupBy((key, word) -> word, Grouped.with("words", Serdes.String(), Serdes.String()));
        Produced<String, String> text = Produced.with(Serdes.String(), Serdes.String());
        words.count(Materialized.<String, Long, KeyValueStore<Bytes, byte[]>>as("total").withCachingDisabled())
                .toStream()
                .mapValues(count -> count.toString())
                .to("total-counts", text);
        words.windowedBy(TimeWindows.ofSizeAndGrace(Duration.ofHours(1), Duration.ofHours(1)))
                .count(Materialized.<String, Long, WindowStore<Bytes, byte[]>>as("hourly").withCachingDisabled())
                .toStream((word, count) -> word.key() + "@" + word.window().start())
                .mapValues(count -> count.toString())
                .to("hourly-counts", text);

        Properties settings = new Properties();
        settings.put("application.id", "word-count");
        settings.put("bootstrap.servers", arguments[0]);
        settings.put("state.dir", arguments[1]);
        KafkaStreams streams = new KafkaStreams(builder.build(), settings);
        // Otherwise the next instance would wait until this one's session has expired.
        CloseOptions leave = CloseOptions.groupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> streams.close(leave)));
        streams.start();
    }
}
