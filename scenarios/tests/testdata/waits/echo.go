// An echo server. Its argument says what it does before each reply.
package main

import (
	"encoding/json"
	"os"
	"os/exec"
	"time"
)

type object = map[string]any

func require(holds bool, failure string) {
	if !holds {
		panic(failure)
	}
}

func checkClocks() {
	const span = 3 * time.Millisecond
	require(time.Now().Before(time.Now()), "two readings are equal")
	start := time.Now()
	time.Sleep(span)
	require(time.Since(start) > span, "a sleep is too short")
	start = time.Now()
	fired := <-time.After(span)
	require(fired.Sub(start) > span, "a timer is early")
	require(fired.UnixNano()-start.UnixNano() > int64(span), "a timer is early by the time of day")
}

func main() {
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for count := 1; ; count++ {
		var request struct {
			Src, Dest string
			Body      object
		}
		if input.Decode(&request) != nil {
			return
		}
		switch os.Args[1] {
		case "clocks":
			checkClocks()
		case "panic":
			go require(count < 5, "the fifth request")
		case "child":
			exec.Command("true").Run()
		}
		body := request.Body
		body["type"] = body["type"].(string) + "_ok"
		body["in_reply_to"] = body["msg_id"]
		output.Encode(object{"src": request.Dest, "dest": request.Src, "body": body})
	}
}
