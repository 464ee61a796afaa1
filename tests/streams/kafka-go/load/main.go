// Load for tests of failover, see docs/internals/verify.md for what it prints.
//
//	write SERVERS TOPIC PARTITIONS [TRANSACTIONAL_ID]
//	read SERVERS TOPIC GROUP
//
// Both go on until their input ends, finish what they are doing, and end with 0.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

var (
	out      = bufio.NewWriter(os.Stdout)
	outGuard sync.Mutex
)

func say(format string, values ...any) {
	outGuard.Lock()
	defer outGuard.Unlock()
	fmt.Fprintf(out, format+"\n", values...)
	out.Flush()
}

func must(err error) {
	if err != nil {
		_, _, line, _ := runtime.Caller(1)
		say("error in line %d: %v", line, err)
		log.Fatal(err)
	}
}

func connect(servers string, options ...kgo.Opt) *kgo.Client {
	options = append(options, kgo.SeedBrokers(strings.Split(servers, ",")...), kgo.RetryTimeout(90*time.Second),
		kgo.RequestRetries(1000))
	if os.Getenv("LOAD_DEBUG") != "" {
		options = append(options, kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelDebug, nil)))
	}
	client, err := kgo.NewClient(options...)
	must(err)
	return client
}

// writer numbers the records of each partition from 0 on.
type writer struct {
	client *kgo.Client
	topic  string
	next   []int
}

func (w *writer) send(partition int, transaction string) {
	number := w.next[partition]
	w.next[partition]++
	record := &kgo.Record{Topic: w.topic, Partition: int32(partition), Value: []byte(fmt.Sprintf("go %d %s", number, transaction))}
	w.client.Produce(context.Background(), record, func(record *kgo.Record, err error) {
		if err != nil {
			say("error record %d of partition %d: %v", number, partition, err)
			return
		}
		say("acknowledged %d %d %s", partition, record.Offset, record.Value)
	})
}

func write(servers, topic string, partitions int, name string, ended <-chan struct{}) {
	options := []kgo.Opt{kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(5 * time.Millisecond),
		kgo.StopProducerOnDataLossDetected()}
	if name != "" {
		options = append(options, kgo.TransactionalID(name), kgo.TransactionTimeout(10*time.Minute))
	}
	w := &writer{connect(servers, options...), topic, make([]int, partitions)}
	pace := time.NewTicker(20 * time.Millisecond)
	for round := 0; ; round++ {
		select {
		case <-ended:
			must(w.client.Flush(context.Background()))
			w.client.Close()
			say("done go")
			return
		case <-pace.C:
		}
		if name == "" {
			for partition := range partitions {
				w.send(partition, "-")
			}
		} else {
			w.transaction(partitions, round)
		}
	}
}

// transaction writes three records to each partition. Every fourth one is aborted.
func (w *writer) transaction(partitions, number int) {
	must(w.client.BeginTransaction())
	for range 3 {
		for partition := range partitions {
			w.send(partition, strconv.Itoa(number))
		}
	}
	must(w.client.Flush(context.Background()))
	if number%4 == 3 {
		must(w.client.EndTransaction(context.Background(), kgo.TryAbort))
		say("aborted go %d", number)
		return
	}
	must(w.client.EndTransaction(context.Background(), kgo.TryCommit))
	say("committed go %d", number)
}

// commit retries a refused connection. franz-go gives up when it asks a stopped broker for the
// coordinator and the next broker answers COORDINATOR_NOT_AVAILABLE, as it does during a handover.
func commit(client *kgo.Client) error {
	deadline := time.Now().Add(90 * time.Second)
	for {
		err := client.CommitUncommittedOffsets(context.Background())
		if !errors.Is(err, syscall.ECONNREFUSED) || time.Now().After(deadline) {
			return err
		}
		log.Print("retrying a commit: ", err)
	}
}

func read(servers, topic, group string, ended <-chan struct{}) {
	client := connect(servers, kgo.ConsumeTopics(topic), kgo.ConsumerGroup(group), kgo.DisableAutoCommit(),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.OnPartitionsAssigned(func(_ context.Context, _ *kgo.Client, parts map[string][]int32) {
			if len(parts) > 0 {
				say("assigned")
			}
		}))
	ctx, stop := context.WithCancel(context.Background())
	go func() { <-ended; stop() }()
	for ctx.Err() == nil {
		fetches := client.PollFetches(ctx)
		if ctx.Err() != nil {
			break
		}
		var unreachable *kgo.ErrGroupSession
		if errors.As(fetches.Err(), &unreachable) { // For longer than it asks the coordinator: it joins anew by itself.
			say("rejoined")
		} else {
			must(fetches.Err())
		}
		fetches.EachRecord(func(record *kgo.Record) {
			say("seen %d %d %s", record.Partition, record.Offset, record.Value)
		})
		if unreachable != nil { // The same poll can have records of the next session; a later commit covers them.
			continue
		}
		must(commit(client))
		// This is a look only, which is not tried again while the coordinator is down.
		offsets, err := kadm.NewClient(client).FetchOffsetsForTopics(context.Background(), group, topic)
		if err == nil && offsets.Ok() {
			offsets.Each(func(offset kadm.OffsetResponse) { say("position %d %d", offset.Partition, offset.At) })
		}
	}
	client.Close()
}

func main() {
	ended := make(chan struct{})
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		close(ended)
	}()
	words := append(os.Args[1:], "")
	if words[0] == "read" {
		read(words[1], words[2], words[3], ended)
		return
	}
	partitions, err := strconv.Atoi(words[3])
	must(err)
	write(words[1], words[2], partitions, words[4], ended)
}
