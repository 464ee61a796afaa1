// segmentio/kafka-go in a small program, for kafka_segmentio_test.py:
//
//	write SERVERS TOPIC                            writes 50 records with each codec
//	read SERVERS TOPIC COUNT                       reads as a member of a group, and commits
//	gaps SERVERS TOPIC FETCH_BYTES LAST START...   works like ../gaps
//	idle SERVERS TOPIC FETCHES                     prints the offsets that this many fetches return
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/segmentio/kafka-go"
)

// kafka-go also uses this as the deadline of its socket, so it must allow for a busy machine.
const maxWait = 500 * time.Millisecond

var ctx = context.Background()

var codecs = map[string]kafka.Compression{
	"none": 0, "gzip": kafka.Gzip, "snappy": kafka.Snappy, "lz4": kafka.Lz4, "zstd": kafka.Zstd,
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func number(text string) int64 {
	value, err := strconv.ParseInt(text, 10, 64)
	must(err)
	return value
}

func write(servers []string, topic string) {
	for name, codec := range codecs {
		writer := kafka.Writer{Addr: kafka.TCP(servers...), Topic: topic, Compression: codec,
			RequiredAcks: kafka.RequireAll, Balancer: &kafka.Hash{}, BatchTimeout: 10 * time.Millisecond}
		var messages []kafka.Message
		for index := range 50 {
			value := fmt.Appendf(nil, "kafka-go %s %d", name, index)
			messages = append(messages, kafka.Message{Key: value, Value: value})
		}
		must(writer.WriteMessages(ctx, messages...))
		must(writer.Close())
	}
}

func read(config kafka.ReaderConfig, count int64) {
	config.GroupID = "kafka-go"
	reader := kafka.NewReader(config)
	var messages []kafka.Message
	for range count {
		message, err := reader.FetchMessage(ctx)
		must(err)
		fmt.Println(string(message.Value))
		messages = append(messages, message)
	}
	must(reader.CommitMessages(ctx, messages...))
	must(reader.Close())
}

func readGaps(config kafka.ReaderConfig, last int64, start string) {
	reader := kafka.NewReader(config)
	if text, isTime := strings.CutPrefix(start, "@"); isTime {
		must(reader.SetOffsetAt(ctx, time.UnixMilli(number(text))))
	} else {
		must(reader.SetOffset(number(text)))
	}
	for seen := int64(-1); seen < last; {
		message, err := reader.ReadMessage(ctx)
		must(err)
		fmt.Println(start, message.Offset, string(message.Value))
		seen = message.Offset
	}
	go reader.Close() // It waits for the pending fetch.
}

func idle(config kafka.ReaderConfig, fetches int64) {
	reader := kafka.NewReader(config)
	for ; fetches > 0; fetches -= reader.Stats().Fetches {
		for range 100 {
			brief, cancel := context.WithTimeout(ctx, maxWait)
			message, err := reader.ReadMessage(brief)
			cancel()
			if errors.Is(err, context.DeadlineExceeded) {
				break
			}
			must(err)
			fmt.Println(message.Offset)
		}
	}
}

func main() {
	config := kafka.ReaderConfig{Brokers: strings.Split(os.Args[2], ","), Topic: os.Args[3],
		MaxWait: maxWait, IsolationLevel: kafka.ReadCommitted}
	switch os.Args[1] {
	case "write":
		write(config.Brokers, config.Topic)
	case "read":
		read(config, number(os.Args[4]))
	case "gaps":
		config.MaxBytes = int(number(os.Args[4]))
		for _, start := range os.Args[6:] {
			readGaps(config, number(os.Args[5]), start)
		}
	case "idle":
		idle(config, number(os.Args[4]))
	default:
		log.Fatalf("unknown command %q", os.Args[1])
	}
}
