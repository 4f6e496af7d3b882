// A server for `g-set` that gossips on the timers of Go, and knows nothing of `sim-clock`.
// Its messages have the time and random numbers, so that these are part of the digest.
package main

import (
	"context"
	secure "crypto/rand"
	"encoding/json"
	"math/rand"
	"os"
	"time"
)

type object = map[string]any

type message struct {
	Src, Dest string
	Body      object
}

func main() {
	inbox := make(chan message)
	go func() {
		for decoder := json.NewDecoder(os.Stdin); ; {
			var request message
			if decoder.Decode(&request) != nil {
				os.Exit(0)
			}
			inbox <- request
		}
	}()
	setup := <-inbox
	send := func(dest any, body object) {
		json.NewEncoder(os.Stdout).Encode(object{"src": setup.Dest, "dest": dest, "body": body})
	}
	reply := func(request message, body object) {
		body["type"] = request.Body["type"].(string) + "_ok"
		body["in_reply_to"] = request.Body["msg_id"]
		send(request.Src, body)
	}
	gossip := func(peer any, elements []any) {
		time.Sleep(time.Duration(rand.Intn(20)) * time.Millisecond)
		wait, cancel := context.WithTimeout(context.Background(), 5*time.Millisecond)
		defer cancel()
		<-wait.Done()
		id := make([]byte, 8)
		secure.Read(id)
		// As a text, the order of the map counts, too.
		noise, _ := json.Marshal([]any{id, time.Now().UnixNano(), elements})
		send(peer, object{"type": "gossip", "value": elements, "noise": string(noise)})
	}
	reply(setup, object{})
	set := map[any]bool{}
	for ticks := time.Tick(100 * time.Millisecond); ; {
		elements := []any{}
		for element := range set {
			elements = append(elements, element)
		}
		select {
		case <-ticks:
			for _, peer := range setup.Body["node_ids"].([]any) {
				go gossip(peer, elements)
			}
		case request := <-inbox:
			switch request.Body["type"] {
			case "add":
				set[request.Body["element"]] = true
				reply(request, object{})
			case "read":
				reply(request, object{"value": elements})
			case "gossip":
				for _, element := range request.Body["value"].([]any) {
					set[element] = true
				}
			}
		}
	}
}
