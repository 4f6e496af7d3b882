// Timers on Partitura's service `sim-clock`, for a node built on Maelstrom's Go library.
// Copy this file beside main.go. The functions may be called from the handler of `init` on.
package main

import (
	"context"
	"encoding/json"
	"log"
	"time"

	maelstrom "github.com/jepsen-io/maelstrom/demo/go"
)

type clockBody struct {
	Type string `json:"type"`
	Ms   int64  `json:"ms"`
}

func callClock(n *maelstrom.Node, request clockBody) (reply clockBody) {
	message, err := n.SyncRPC(context.Background(), "sim-clock", request)
	if err == nil {
		err = json.Unmarshal(message.Body, &reply)
	}
	if err != nil {
		log.Fatal("sim-clock: ", err)
	}
	return reply
}

// Now replaces time.Now.
func Now(n *maelstrom.Node) time.Time {
	return time.UnixMilli(callClock(n, clockBody{Type: "now"}).Ms)
}

// Sleep replaces time.Sleep.
func Sleep(n *maelstrom.Node, d time.Duration) {
	callClock(n, clockBody{Type: "sleep", Ms: d.Milliseconds()})
}

// WithTimeout replaces context.WithTimeout.
func WithTimeout(n *maelstrom.Node, d time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		Sleep(n, d)
		cancel()
	}()
	return ctx, cancel
}
