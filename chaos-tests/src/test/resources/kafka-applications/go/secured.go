// Uses Sarama over SASL_SSL with PLAIN, because it has no SCRAM client of its own; see KafkaSecuredApplicationsIT.
package main

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"strings"

	"github.com/Shopify/sarama"
)

func securedConfig(password string) *sarama.Config {
	config := newConfig()
	config.Net.TLS.Enable = true
	config.Net.TLS.Config = &tls.Config{RootCAs: x509.NewCertPool()}
	config.Net.TLS.Config.RootCAs.AppendCertsFromPEM(must(os.ReadFile(os.Getenv("CA"))))
	config.Net.SASL.Enable = true
	config.Net.SASL.User, config.Net.SASL.Password = "shop", password
	config.Metadata.Retry.Max = 3
	return config
}

func main() {
	servers, topic := strings.Split(os.Getenv("SERVERS"), ","), os.Getenv("TOPIC")
	config := securedConfig(os.Getenv("PASSWORD"))
	admin := must(sarama.NewClusterAdmin(servers, config))
	check(admin.CreateTopic(topic, &sarama.TopicDetail{NumPartitions: 2, ReplicationFactor: 3}, false))

	producer := must(sarama.NewSyncProducer(servers, config))
	send := func(to string) error {
		_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: to, Value: sarama.StringEncoder("hello")})
		return err
	}
	check(send(topic))
	show("foreign topic", send("foreign"))
	show("received", string(consume(servers, config, topic, topic, 1)[0].Value))

	_, err := sarama.NewClient(servers, securedConfig("wrong"))
	show("wrong password", err)
}
