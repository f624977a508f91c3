package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"sort"
	"strings"
	"sync"
	"time"

	"github.com/Shopify/sarama"
)

// options are those of Tests/Clients/members/base.py.
type options struct {
	Bootstrap   string  `json:"bootstrap"`
	Group       string  `json:"group"`
	Topic       string  `json:"topic"`
	ClientID    string  `json:"client_id"`
	Assignor    string  `json:"assignor"`
	SessionMs   int     `json:"session_ms"`
	HeartbeatMs int     `json:"heartbeat_ms"`
	Commit      string  `json:"commit"`
	Every       float64 `json:"every"`
	From        int64   `json:"from"`
	Reset       string  `json:"reset"`
	Version     string  `json:"version"`
}

type facts map[string]interface{}

var telling sync.Mutex

// tell writes one event, as Tests/Clients/members/base.py describes them.
func tell(event string, f facts) {
	if f == nil {
		f = facts{}
	}
	f["e"], f["t"] = event, now()
	telling.Lock()
	defer telling.Unlock()
	_ = out.Encode(f)
}

func now() float64 { return float64(time.Now().UnixNano()) / 1e9 }

// member consumes as one member of a group, with Sarama's ConsumerGroup.
type member struct {
	options options
	lock    sync.Mutex
	marked  map[int32]int64
}

func (m *member) Setup(s sarama.ConsumerGroupSession) error {
	tell("assigned", facts{"parts": claimed(s), "generation": s.GenerationID()})
	return nil
}

func (m *member) Cleanup(s sarama.ConsumerGroupSession) error {
	tell("revoked", facts{"parts": claimed(s)})
	return nil
}

func claimed(s sarama.ConsumerGroupSession) []int32 {
	parts := []int32{}
	for _, claims := range s.Claims() {
		parts = append(parts, claims...)
	}
	sort.Slice(parts, func(i, j int) bool { return parts[i] < parts[j] })
	return parts
}

func (m *member) ConsumeClaim(s sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		tell("records", facts{"records": [][2]int64{{int64(message.Partition), message.Offset}}})
		s.MarkMessage(message, "")
	}
	return nil
}

// commands reads standard input: join, leave.
func commands() (mayJoin, leaving chan struct{}) {
	mayJoin, leaving = make(chan struct{}), make(chan struct{})
	go func() {
		joined := false
		scanner := bufio.NewScanner(os.Stdin)
		for scanner.Scan() {
			word := strings.TrimSpace(scanner.Text())
			if word == "join" && !joined {
				joined = true
				close(mayJoin)
			}
			if word == "leave" {
				break
			}
		}
		close(leaving)
		if !joined {
			close(mayJoin)
		}
	}()
	return
}

func readOptions() options {
	var o options
	if err := json.Unmarshal([]byte(os.Args[2]), &o); err != nil {
		fail(err)
	}
	return o
}

func configured(o options) *sarama.Config {
	config := sarama.NewConfig()
	version := o.Version
	if version == "" {
		version = "2.1.0"
	}
	parsed, err := sarama.ParseKafkaVersion(version)
	if err != nil {
		fail(err)
	}
	config.Version = parsed
	if o.ClientID != "" {
		config.ClientID = o.ClientID
	}
	if o.SessionMs > 0 {
		config.Consumer.Group.Session.Timeout = time.Duration(o.SessionMs) * time.Millisecond
	}
	if o.HeartbeatMs > 0 {
		config.Consumer.Group.Heartbeat.Interval = time.Duration(o.HeartbeatMs) * time.Millisecond
	}
	if o.Assignor == "roundrobin" {
		config.Consumer.Group.Rebalance.Strategy = sarama.BalanceStrategyRoundRobin
	}
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	if o.Reset == "latest" {
		config.Consumer.Offsets.Initial = sarama.OffsetNewest
	}
	if o.Commit != "batch" {
		// Then Sarama commits at the end of each session alone.
		config.Consumer.Offsets.CommitInterval = time.Hour
	}
	config.Consumer.Return.Errors = true
	return config
}

// groupMember is one member of a group from join to leave.
func groupMember() {
	o := readOptions()
	mayJoin, leaving := commands()
	tell("ready", nil)
	<-mayJoin
	tell("joining", nil)
	client, err := sarama.NewClient(strings.Split(o.Bootstrap, ","), configured(o))
	if err != nil {
		fail(err)
	}
	defer client.Close()
	group, err := sarama.NewConsumerGroupFromClient(o.Group, client)
	if err != nil {
		fail(err)
	}
	go func() {
		for err := range group.Errors() {
			// This release also tells of no error at all, when its coordinator is gone.
			if err != nil {
				tell("error", facts{"what": err.Error()})
			}
		}
	}()
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		<-leaving
		tell("leaving", nil)
		cancel()
	}()
	m := &member{options: o, marked: map[int32]int64{}}
	for ctx.Err() == nil {
		if err := group.Consume(ctx, []string{o.Topic}, m); err != nil && ctx.Err() == nil {
			tell("error", facts{"what": err.Error()})
			time.Sleep(100 * time.Millisecond)
			// Before 1.26.2, Sarama retries a dead coordinator for ever unless it has offsets to commit.
			if err := client.RefreshCoordinator(o.Group); err != nil {
				tell("error", facts{"what": err.Error()})
			}
		}
	}
	if err := group.Close(); err != nil {
		tell("error", facts{"what": err.Error()})
	}
	tell("left", nil)
}

// committers commit 1, 2, 3... for partitions of their own group, without being members, each on a connection of its own.
func committers(count int) {
	o := readOptions()
	mayJoin, leaving := commands()
	tell("ready", nil)
	<-mayJoin
	var done sync.WaitGroup
	for i := 0; i < count; i++ {
		done.Add(1)
		go func(i int) {
			defer done.Done()
			config := configured(o)
			config.Net.ReadTimeout = 5 * time.Second
			client, err := sarama.NewClient(strings.Split(o.Bootstrap, ","), config)
			if err != nil {
				tell("error", facts{"what": err.Error()})
				return
			}
			defer client.Close()
			group := fmt.Sprintf("%s-%d", o.Group, i)
			for n := o.From + 1; ; {
				select {
				case <-leaving:
					return
				case <-time.After(time.Duration(o.Every * float64(time.Second))):
				}
				began := now()
				err := commitOne(client, group, o.Topic, n)
				f := facts{"group": group, "offsets": map[string]int64{"0": n}, "took": now() - began}
				if err != nil {
					f["what"] = err.Error()
					tell("refused", f)
					_ = client.RefreshCoordinator(group)
					continue
				}
				tell("ack", f)
				n++
			}
		}(i)
	}
	done.Wait()
	tell("left", nil)
}

func commitOne(client sarama.Client, group, topic string, offset int64) error {
	broker, err := client.Coordinator(group)
	if err != nil {
		return err
	}
	request := &sarama.OffsetCommitRequest{Version: 2, ConsumerGroup: group, ConsumerGroupGeneration: -1, RetentionTime: -1}
	request.AddBlock(topic, 0, offset, 0, "")
	answer, err := broker.CommitOffset(request)
	if err != nil {
		_ = broker.Close()
		return err
	}
	if code := answer.Errors[topic][0]; code != sarama.ErrNoError {
		return code
	}
	return nil
}

// administerGroups carries out one admin command on groups and prints its result.
func administerGroups(command string, addresses []string, config *sarama.Config, group, topic string, partition int32, offset int64) {
	client, err := sarama.NewClient(addresses, config)
	if err != nil {
		fail(err)
	}
	admin, err := sarama.NewClusterAdmin(addresses, config)
	if err != nil {
		fail(err)
	}
	result := map[string]interface{}{}
	switch command {
	case "list-groups":
		var groups map[string]string
		groups, err = admin.ListConsumerGroups()
		for name, kind := range groups {
			result[name] = kind
		}
	case "describe-group":
		var found []*sarama.GroupDescription
		found, err = admin.DescribeConsumerGroups([]string{group})
		for _, g := range found {
			if g.Err != sarama.ErrNoError {
				fail(g.Err)
			}
			members := []string{}
			for id := range g.Members {
				members = append(members, id)
			}
			sort.Strings(members)
			result["state"], result["protocol"], result["members"] = g.State, g.Protocol, members
		}
	case "delete-group":
		err = deleteVia(client, group)
	case "group-offsets":
		var found *sarama.OffsetFetchResponse
		found, err = admin.ListConsumerGroupOffsets(group, map[string][]int32{topic: {partition}})
		if err == nil {
			if block := found.GetBlock(topic, partition); block != nil {
				if block.Err != sarama.ErrNoError {
					fail(block.Err)
				}
				result["offset"], result["metadata"] = block.Offset, block.Metadata
			}
		}
	case "commit-offset":
		err = commitVia(client, group, topic, partition, offset)
	}
	if err != nil {
		fail(err)
	}
	_ = out.Encode(result)
}

// commitVia uses the library's own offset manager, which can also go back.
func commitVia(client sarama.Client, group, topic string, partition int32, offset int64) error {
	manager, err := sarama.NewOffsetManagerFromClient(group, client)
	if err != nil {
		return err
	}
	p, err := manager.ManagePartition(topic, partition)
	if err != nil {
		return err
	}
	next, _ := p.NextOffset()
	if offset < next {
		p.ResetOffset(offset, "by sarama")
	} else {
		p.MarkOffset(offset, "by sarama")
	}
	p.AsyncClose()
	var failed error
	drained := make(chan struct{})
	go func() {
		for e := range p.Errors() {
			failed = e.Err
		}
		close(drained)
	}()
	if err := manager.Close(); err != nil {
		return err
	}
	<-drained
	return failed
}

// deleteVia speaks to the coordinator itself: this release's admin has no such call yet.
func deleteVia(client sarama.Client, group string) error {
	coordinator, err := client.Coordinator(group)
	if err != nil {
		return err
	}
	request := &sarama.DeleteGroupsRequest{}
	request.AddGroup(group)
	answer, err := coordinator.DeleteGroups(request)
	if err != nil {
		return err
	}
	if code := answer.GroupErrorCodes[group]; code != sarama.ErrNoError {
		return code
	}
	return nil
}
