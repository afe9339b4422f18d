// Prints what an application of Sarama sees. Arguments: the bootstrap servers, and a new topic.
package main

import (
	"fmt"
	"os"
	"strings"

	"github.com/Shopify/sarama"
)

func main() {
	servers, topic := strings.Split(os.Args[1], ","), os.Args[2]
	// Zstandard needs a native build.
	codecs := []sarama.CompressionCodec{sarama.CompressionNone, sarama.CompressionGZIP, sarama.CompressionSnappy, sarama.CompressionLZ4}
	for _, codec := range codecs {
		config := newConfig()
		config.Producer.Compression = codec
		producer := must(sarama.NewSyncProducer(servers, config))
		_, offset, err := producer.SendMessage(&sarama.ProducerMessage{
			Topic:   topic,
			Key:     sarama.ByteEncoder{0, 255, 128},
			Value:   sarama.StringEncoder(codec.String()),
			Headers: []sarama.RecordHeader{{Key: []byte("a"), Value: []byte("1")}},
		})
		show("offset sent with "+codec.String(), must(offset, err))
		check(producer.Close())
	}

	group := "shop/订单: $" + topic
	for _, record := range consume(servers, newConfig(), group, topic, 3) {
		show(fmt.Sprint("received at ", record.Offset), fmt.Sprintf("%x=%s %s", record.Key, record.Value, *record.Headers[0]))
	}
	show("resumed with", string(consume(servers, newConfig(), group, topic, 1)[0].Value))

	for _, size := range []int32{1, 1 << 20} {
		config := newConfig()
		config.Consumer.Fetch.Default = size
		records := consume(servers, config, fmt.Sprint(topic, ".foreign.", size), "foreign", 2)
		show(fmt.Sprint("foreign messages, fetch size ", size), fmt.Sprintf("%s,%s", records[0].Value, records[1].Value))
	}

	show("end offset", must(must(sarama.NewClient(servers, newConfig())).GetOffset(topic, 0, sarama.OffsetNewest)))
	admin := must(sarama.NewClusterAdmin(servers, newConfig()))
	show("listed protocol type", must(admin.ListConsumerGroups())[group])
	show("group state", must(admin.DescribeConsumerGroups([]string{group}))[0].State)
}
