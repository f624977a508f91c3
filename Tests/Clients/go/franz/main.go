// Command franz drives franz-go with its default client id.
//
//	franz member OPTIONS     a group member, with the options and events of Tests/Clients/members/base.py. It commits each batch.
//	franz admin OPTIONS      one admin client, which makes the call that each line of its input names
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

type options struct {
	Bootstrap   string `json:"bootstrap"`
	Group       string `json:"group"`
	Topic       string `json:"topic"`
	SessionMs   int    `json:"session_ms"`
	HeartbeatMs int    `json:"heartbeat_ms"`
}

type facts map[string]any

var output sync.Mutex

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func emit(event string, f facts) {
	f["e"], f["t"] = event, float64(time.Now().UnixNano())/1e9
	output.Lock()
	defer output.Unlock()
	check(json.NewEncoder(os.Stdout).Encode(f))
}

func member(o options, input *bufio.Scanner) {
	for input.Scan() && input.Text() != "join" {
	}
	report := func(event string) func(context.Context, *kgo.Client, map[string][]int32) {
		return func(_ context.Context, client *kgo.Client, partitions map[string][]int32) {
			_, generation := client.GroupMetadata()
			emit(event, facts{"parts": append([]int32{}, partitions[o.Topic]...), "generation": generation})
		}
	}
	client, err := kgo.NewClient(
		kgo.SeedBrokers(strings.Split(o.Bootstrap, ",")...), kgo.ConsumerGroup(o.Group), kgo.ConsumeTopics(o.Topic), kgo.DisableAutoCommit(),
		kgo.SessionTimeout(time.Duration(o.SessionMs)*time.Millisecond), kgo.HeartbeatInterval(time.Duration(o.HeartbeatMs)*time.Millisecond),
		kgo.OnPartitionsAssigned(report("assigned")), kgo.OnPartitionsRevoked(report("revoked")), kgo.OnPartitionsLost(report("lost")))
	check(err)
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		for input.Scan() && input.Text() != "leave" {
		}
		cancel()
	}()
	for fetches := client.PollFetches(ctx); ctx.Err() == nil; fetches = client.PollFetches(ctx) {
		fetches.EachError(func(_ string, _ int32, err error) { emit("error", facts{"what": err.Error()}) })
		fetches.EachRecord(func(r *kgo.Record) { emit("records", facts{"records": [][2]int64{{int64(r.Partition), r.Offset}}}) })
		if err := client.CommitUncommittedOffsets(ctx); err != nil {
			emit("refused", facts{"what": err.Error()})
		}
	}
	client.Close()
	emit("left", facts{})
}

// call returns the result of one admin call, on o.Group and o.Topic.
func call(admin *kadm.Client, o options, name string) any {
	ctx := context.Background()
	switch name {
	case "OffsetFetch":
		offsets, err := admin.FetchOffsets(ctx, o.Group)
		check(err)
		check(offsets.Error())
		return offsets[o.Topic][0].At
	case "OffsetCommit":
		var offsets kadm.Offsets
		offsets.AddOffset(o.Topic, 0, 8, -1)
		check(admin.CommitAllOffsets(ctx, o.Group, offsets))
		return nil
	case "OffsetDelete":
		deleted, err := admin.DeleteOffsets(ctx, o.Group, kadm.TopicsSet{o.Topic: {1: {}}})
		check(err)
		check(deleted.Error())
		return nil
	case "ListTransactions":
		listed, err := admin.ListTransactions(ctx, nil, nil)
		check(err)
		return listed.TransactionalIDs()
	}
	check(fmt.Errorf("unknown call %q", name))
	return nil
}

func main() {
	var o options
	check(json.Unmarshal([]byte(os.Args[2]), &o))
	input := bufio.NewScanner(os.Stdin)
	emit("ready", facts{})
	if os.Args[1] == "member" {
		member(o, input)
		return
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(o.Bootstrap, ",")...))
	check(err)
	defer client.Close()
	for input.Scan() {
		emit("result", facts{"value": call(kadm.NewClient(client), o, input.Text())})
	}
}
