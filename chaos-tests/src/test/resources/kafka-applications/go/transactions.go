// The Sarama program of KafkaTransactionClientsIT. This version has no transactional producer, and reports no position.
package main

import (
	"fmt"
	"os"
	"strings"

	"github.com/Shopify/sarama"
)

func main() {
	config := newConfig()
	config.Consumer.IsolationLevel = sarama.ReadCommitted
	consumer := must(sarama.NewConsumer(strings.Split(os.Args[1], ","), config))
	for record := range must(consumer.ConsumePartition(os.Args[2]+".input", 0, sarama.OffsetOldest)).Messages() {
		fmt.Printf("> received %s\n", record.Value)
	}
}
