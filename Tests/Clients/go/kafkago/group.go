package main

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"log"
	"os"
	"regexp"
	"sort"
	"strconv"
	"strings"
	"sync"
	"time"

	kafka "github.com/segmentio/kafka-go"
)

// options are those of Tests/Clients/members/base.py.
type options struct {
	Bootstrap   string  `json:"bootstrap"`
	Group       string  `json:"group"`
	Topic       string  `json:"topic"`
	ClientID    string  `json:"client_id"`
	SessionMs   int     `json:"session_ms"`
	HeartbeatMs int     `json:"heartbeat_ms"`
	Commit      string  `json:"commit"`
	Every       float64 `json:"every"`
	From        int64   `json:"from"`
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

// logged hears what the Reader says of its membership, which this release tells nowhere else.
type logged struct {
	generation int
	owned      []int
	rest       string
}

var (
	changed    = regexp.MustCompile(`generationID: -?\d+ => (\d+)`)
	subscribed = regexp.MustCompile(`subscribed to partitions: map\[(.*)\]`)
)

func (l *logged) Write(p []byte) (int, error) {
	l.rest += string(p)
	for {
		at := strings.IndexByte(l.rest, '\n')
		if at < 0 {
			return len(p), nil
		}
		l.line(l.rest[:at])
		l.rest = l.rest[at+1:]
	}
}

func (l *logged) line(text string) {
	if strings.HasPrefix(text, "rebalancing consumer group") {
		if l.owned != nil {
			tell("revoked", facts{"parts": l.owned})
		}
		l.owned = nil
	}
	if m := changed.FindStringSubmatch(text); m != nil {
		l.generation, _ = strconv.Atoi(m[1])
	}
	if m := subscribed.FindStringSubmatch(text); m != nil {
		l.owned = []int{}
		for _, pair := range strings.Fields(m[1]) {
			p, _ := strconv.Atoi(pair[:strings.IndexByte(pair, ':')])
			l.owned = append(l.owned, p)
		}
		sort.Ints(l.owned)
		tell("assigned", facts{"parts": l.owned, "generation": l.generation})
	}
}

// complaints passes on what the Reader logs as errors.
type complaints struct{}

func (complaints) Write(p []byte) (int, error) {
	text := strings.TrimSpace(string(p))
	if !strings.HasPrefix(text, "Syncing ") { // which it logs there too
		tell("log", facts{"what": text})
	}
	return len(p), nil
}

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

// groupMember is one member of a group from join to leave, with kafka-go's Reader. It commits each record that it is given
// (commit "batch", and "count": for each partition then 1, 2, 3...), or else at an interval of the library's own.
func groupMember() {
	var o options
	if err := json.Unmarshal([]byte(os.Args[2]), &o); err != nil {
		fail(err)
	}
	mayJoin, leaving := commands()
	tell("ready", nil)
	<-mayJoin
	tell("joining", nil)
	config := kafka.ReaderConfig{
		Brokers: strings.Split(o.Bootstrap, ","), GroupID: o.Group, Topic: o.Topic,
		MinBytes: 1, MaxBytes: 1 << 20, MaxWait: 100 * time.Millisecond,
		Logger: log.New(&logged{}, "", 0), ErrorLogger: log.New(complaints{}, "", 0),
	}
	if o.ClientID != "" {
		config.Dialer = &kafka.Dialer{ClientID: o.ClientID, Timeout: 10 * time.Second, DualStack: true}
	}
	if o.SessionMs > 0 {
		config.SessionTimeout = time.Duration(o.SessionMs) * time.Millisecond
	}
	if o.HeartbeatMs > 0 {
		config.HeartbeatInterval = time.Duration(o.HeartbeatMs) * time.Millisecond
	}
	if o.Commit == "revoke" {
		config.CommitInterval = time.Second
	}
	reader := kafka.NewReader(config)
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		<-leaving
		tell("leaving", nil)
		cancel()
	}()
	for ctx.Err() == nil {
		message, err := reader.FetchMessage(ctx)
		if err != nil {
			if err != io.EOF && ctx.Err() == nil {
				tell("error", facts{"what": err.Error()})
			}
			continue
		}
		tell("records", facts{"records": [][2]int64{{int64(message.Partition), message.Offset}}})
		began := now()
		err = reader.CommitMessages(ctx, message)
		if o.Commit == "revoke" || ctx.Err() != nil {
			continue
		}
		f := facts{"offsets": map[int]int64{message.Partition: message.Offset + 1}, "took": now() - began}
		if err != nil {
			f["what"] = err.Error()
			tell("refused", f)
		} else {
			tell("ack", f)
		}
	}
	// Close gives up the records that wait, and leaves.
	if err := reader.Close(); err != nil {
		tell("error", facts{"what": err.Error()})
	}
	tell("left", nil)
}
