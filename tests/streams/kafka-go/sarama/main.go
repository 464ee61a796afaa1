// sarama in a small program, see tests/streams/scenario/kafka/kafka_clients_test.py: `write SERVERS TOPIC`, `read SERVERS TOPIC COUNT`.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"

	"github.com/IBM/sarama"
)

var codecs = []sarama.CompressionCodec{
	sarama.CompressionNone, sarama.CompressionGZIP, sarama.CompressionSnappy, sarama.CompressionLZ4, sarama.CompressionZSTD,
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func inTransaction(producer sarama.SyncProducer, topic, text string, end func() error) {
	must(producer.BeginTxn())
	var messages []*sarama.ProducerMessage
	for number := range 50 {
		value := sarama.StringEncoder(fmt.Sprintf("%s %d", text, number))
		messages = append(messages, &sarama.ProducerMessage{Topic: topic, Key: value, Value: value})
	}
	must(producer.SendMessages(messages))
	must(end())
}

func write(servers []string, topic string) {
	for _, codec := range codecs {
		config := sarama.NewConfig()
		config.Producer.Compression = codec
		config.Producer.Idempotent = true
		config.Producer.RequiredAcks = sarama.WaitForAll
		config.Producer.Return.Successes = true
		config.Producer.Transaction.ID = "sarama"
		config.Net.MaxOpenRequests = 1 // It refuses to be idempotent with more.
		producer, err := sarama.NewSyncProducer(servers, config)
		must(err)
		inTransaction(producer, topic, "dropped", producer.AbortTxn)
		inTransaction(producer, topic, "sarama "+codec.String(), producer.CommitTxn)
		must(producer.Close())
	}
}

// reader takes a group's records until there are enough.
type reader struct {
	values chan string
}

func (reader) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (reader) Cleanup(sarama.ConsumerGroupSession) error { return nil }
func (r reader) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		select {
		case r.values <- string(message.Value):
			session.MarkMessage(message, "")
		case <-session.Context().Done():
			return nil
		}
	}
	return nil
}

func read(servers []string, topic string, count int) {
	config := sarama.NewConfig()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Consumer.IsolationLevel = sarama.ReadCommitted
	group, err := sarama.NewConsumerGroup(servers, "sarama", config)
	must(err)
	ctx, stop := context.WithCancel(context.Background())
	values, done := make(chan string), make(chan error)
	go func() { done <- group.Consume(ctx, []string{topic}, reader{values}) }()
	for range count {
		select {
		case value := <-values:
			fmt.Println(value)
		case err := <-done:
			log.Fatalf("the group ended early: %v", err)
		}
	}
	stop()
	must(<-done)
	must(group.Close())
}

func main() {
	servers := strings.Split(os.Args[2], ",")
	if os.Args[1] == "write" {
		write(servers, os.Args[3])
		return
	}
	count, err := strconv.Atoi(os.Args[4])
	must(err)
	read(servers, os.Args[3], count)
}
