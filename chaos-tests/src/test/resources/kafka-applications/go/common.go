// Shared by the applications of Sarama.
package main

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/Shopify/sarama"
)

func newConfig() *sarama.Config {
	sarama.Logger = log.Default()
	config := sarama.NewConfig()
	// With the defaults of these two settings, Sarama 1.22 sends request versions that Kafka 4 has removed.
	config.Version = sarama.V2_1_0_0
	config.Consumer.Offsets.Retention = 24 * time.Hour
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Metadata.Retry.Max = 60
	config.Producer.Retry.Max = 60
	config.Producer.Return.Successes = true
	config.Producer.Partitioner = sarama.NewManualPartitioner
	return config
}

func show(label string, value any) { fmt.Printf("> %s: %v\n", label, value) }

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// Collects records, which must all be in one partition.
type collector struct {
	wanted   int
	received []*sarama.ConsumerMessage
}

func (*collector) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (*collector) Cleanup(sarama.ConsumerGroupSession) error { return nil }

// Returning ends the session, which commits the marked records.
func (c *collector) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for record := range claim.Messages() {
		session.MarkMessage(record, "")
		if c.received = append(c.received, record); len(c.received) == c.wanted {
			break
		}
	}
	return nil
}

func consume(servers []string, config *sarama.Config, group, topic string, count int) []*sarama.ConsumerMessage {
	consumer := must(sarama.NewConsumerGroup(servers, group, config))
	records := &collector{wanted: count}
	for len(records.received) < count {
		check(consumer.Consume(context.Background(), []string{topic}, records))
	}
	check(consumer.Close())
	return records.received
}
