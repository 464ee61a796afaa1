// franz-go in a small program, see tests/streams/scenario/kafka/kafka_clients_test.py: `write SERVERS TOPIC`, `read SERVERS TOPIC COUNT`.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

var codecs = map[string]kgo.CompressionCodec{
	"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(),
	"lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func connect(servers string, options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(strings.Split(servers, ",")...), kgo.AllowAutoTopicCreation())...)
	must(err)
	return client
}

func inTransaction(client *kgo.Client, topic, text string, end kgo.TransactionEndTry) {
	ctx := context.Background()
	must(client.BeginTransaction())
	var records []*kgo.Record
	for number := range 50 {
		value := []byte(fmt.Sprintf("%s %d", text, number))
		records = append(records, &kgo.Record{Topic: topic, Key: value, Value: value})
	}
	must(client.ProduceSync(ctx, records...).FirstErr())
	must(client.EndTransaction(ctx, end))
}

func write(servers, topic string) {
	for name, codec := range codecs {
		client := connect(servers, kgo.TransactionalID("franz-go"), kgo.ProducerBatchCompression(codec))
		inTransaction(client, topic, "dropped", kgo.TryAbort)
		inTransaction(client, topic, "franz-go "+name, kgo.TryCommit)
		client.Close()
	}
}

func read(servers, topic string, count int) {
	client := connect(servers, kgo.ConsumeTopics(topic), kgo.ConsumerGroup("franz-go"),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	for seen := 0; seen < count; {
		fetches := client.PollFetches(context.Background())
		must(fetches.Err())
		fetches.EachRecord(func(record *kgo.Record) {
			fmt.Println(string(record.Value))
			seen++
		})
	}
	must(client.CommitUncommittedOffsets(context.Background()))
	client.Close()
}

func main() {
	if os.Args[1] == "write" {
		write(os.Args[2], os.Args[3])
		return
	}
	count, err := strconv.Atoi(os.Args[4])
	must(err)
	read(os.Args[2], os.Args[3], count)
}
