//go:build faketime

// The prelude for Go; README.md has its protocol. An overlay adds this file to the runtime, and
// src/external/process/go.rs has the edits that call it.
//
// One goroutine runs at a time and is never preempted, so nothing here needs a lock. Names have a
// prefix because they share the package with those of each release of Go.

package runtime

import (
	"internal/bytealg"
	"unsafe"
)

const (
	simMicrosecond = 1_000
	simMillisecond = 1_000_000
	simEpoch       = 1_700_000_000_000 * simMillisecond
	simName        = `"partitura-prelude"`

	simInputsPerCollection = 128
	// After this many readings of the clock without an input, the next one takes a millisecond.
	simReadingsMax = 1000
)

var (
	simStart    int64     // The time of day at which the run began.
	simReading  int64     // The last time of day that the program has read.
	simReadings int       // How often it has read the clock since the last input.
	simAlarms   []int64   // The times of the unanswered sleeps; the earliest is last.
	simReceived []byte    // What has been read from the real stdin, and not yet processed.
	simInput    []byte    // What the program has yet to read.
	simHasInput chan bool // Wakes a goroutine that waits for simInput.
	simParked   guintptr  // The goroutine of simServe, while it waits for the others.
	simChunk    [1 << 16]byte

	// SimRandom orders maps and the cases of `select`, and feeds math/rand and crypto/rand.
	SimRandom simGenerator
	// The runtime draws the keys of its hash functions before it can read the seed.
	simBootRandom simGenerator
)

func init() {
	seed := simNumber(gogetenv("PARTITURA_SEED"))
	SimRandom.state = uint64(seed)
	// Servers that seed a generator with the time must get different numbers.
	simStart = simEpoch + seed%simMillisecond
	simHasInput = make(chan bool, 1)
	// The program must not start before the time is known.
	simDeliver(simReceive())
	go simServe()
}

// simServe takes the next input whenever the program has nothing left to do.
func simServe() {
	for inputs := 1; ; inputs++ {
		simAwaitIdle()
		if inputs%simInputsPerCollection == 0 {
			simCollectGarbage()
		}
		simSetAlarm(timeSleepUntil())
		message := simReceive()
		// The timers that are due precede the message.
		simAwaitIdle()
		simDeliver(message)
	}
}

// simCollectGarbage replaces the automatic collections, which interrupt goroutines at points that
// vary. It restores what decides the order of goroutines and of maps.
func simCollectGarbage() {
	processor := getg().m.p.ptr()
	ticks := processor.schedtick
	random := SimRandom
	GC()
	simAwaitIdle()
	processor.schedtick = ticks
	SimRandom = random
}

func simAwaitIdle() {
	simParked.set(getg())
	gopark(nil, nil, waitReasonZero, 0, 1)
}

// simBeforeIdle tells the scheduler what to run if all goroutines wait.
func simBeforeIdle() (next *g, isOtherReady bool) {
	next = simParked.ptr()
	simParked = 0
	return next, false
}

// simSetAlarm asks for an input at the time of the next timer, unless one comes by then.
func simSetAlarm(due int64) {
	if due == maxWhen || len(simAlarms) > 0 && simAlarms[len(simAlarms)-1] <= due {
		return
	}
	simAlarms = append(simAlarms, due)
	ms := int64(0)
	if due > faketime {
		ms = (due - faketime + simMillisecond - 1) / simMillisecond
	}
	var digits [20]byte
	line := append(simChunk[:0], `{"src":`+simName+`,"dest":"sim-clock",`...)
	line = append(line, `"body":{"type":"sleep","ms":`...)
	line = append(line, itoa(digits[:], uint64(ms))...)
	line = append(line, "}}\n"...)
	write1(1, unsafe.Pointer(&line[0]), int32(len(line)))
}

// simReceive waits for a line, sets the clock, and returns the message without the time.
func simReceive() string {
	for bytealg.IndexByte(simReceived, '\n') < 0 {
		count := read(0, unsafe.Pointer(&simChunk[0]), int32(len(simChunk)))
		if count > 0 {
			simReceived = append(simReceived, simChunk[:count]...)
		} else if count != -_EINTR {
			exit(0)
		}
	}
	end := bytealg.IndexByte(simReceived, '\n') + 1
	line := string(simReceived[:end])
	simReceived = simReceived[end:]
	comma := bytealg.IndexByteString(line, ',')
	faketime = simStart + simNumber(line[len(`{"now":`):comma])
	simReadings = 0
	return "{" + line[comma+1:]
}

func simDeliver(message string) {
	if simContains(message, simName) {
		simAlarms = simAlarms[:len(simAlarms)-1]
		return
	}
	simInput = append(simInput, message...)
	if len(simHasInput) == 0 {
		simHasInput <- true
	}
}

// simReadClock never repeats a time of day: programs make ids from it, or loop until it changes.
func simReadClock() (seconds int64, nanoseconds int32, monotonic int64) {
	simReading += simMicrosecond
	if simReading < faketime {
		simReading = faketime
	}
	return simReading / 1e9, int32(simReading % 1e9), faketime
}

// SimCountReading lets time pass for a goroutine that reads the clock in a loop.
func SimCountReading() {
	// The scheduler reads the clock when a timer fires, and cannot sleep.
	if !simIsProgram() {
		return
	}
	simReadings++
	if simReadings > simReadingsMax {
		timeSleep(simMillisecond)
	}
}

// SimReadInput replaces the system call that reads stdin.
func SimReadInput(buffer []byte) int {
	for len(simInput) == 0 {
		<-simHasInput
	}
	count := copy(buffer, simInput)
	simInput = simInput[count:]
	return count
}

// simIsProgram is false in the scheduler, whose use of random numbers depends on real time.
//
//go:nosplit
func simIsProgram() bool {
	return getg() == getg().m.curg
}

// simGenerator is SplitMix64.
type simGenerator struct{ state uint64 }

//go:nosplit
func (generator *simGenerator) next() uint64 {
	generator.state += 0x9e3779b97f4a7c15
	bits := generator.state
	bits = (bits ^ bits>>30) * 0xbf58476d1ce4e5b9
	bits = (bits ^ bits>>27) * 0x94d049bb133111eb
	return bits ^ bits>>31
}

// Read implements io.Reader.
func (generator *simGenerator) Read(buffer []byte) (int, error) {
	for index := range buffer {
		buffer[index] = byte(generator.next())
	}
	return len(buffer), nil
}

// The runtime cannot import strconv and strings.

func simNumber(digits string) (number int64) {
	for _, digit := range digits {
		number = 10*number + int64(digit-'0')
	}
	return number
}

func simContains(text, part string) bool {
	for ; len(text) >= len(part); text = text[1:] {
		if text[:len(part)] == part {
			return true
		}
	}
	return false
}
