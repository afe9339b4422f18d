import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Produced;

/** A stateless Streams application, which runs until it is stopped. Argument: its properties file. */
public class Uppercase {
    public static void main(String[] arguments) throws Exception {
        StreamsBuilder builder = new StreamsBuilder();
        builder.stream("shop.words", Consumed.with(Serdes.String(), Serdes.String()))
                .filter((key, word) -> !word.startsWith("#"))
                .mapValues(word -> word.toUpperCase())
                .to("shop.uppercase", Produced.with(Serdes.String(), Serdes.String()));
        new KafkaStreams(builder.build(), Utils.loadProps(arguments[0])).start();
    }
}
