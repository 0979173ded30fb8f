// Checks with Porcupine that a history of calls on registers is linearizable.
//
// Each line of the standard input is one call: KIND KEY WRITTEN SEEN OUTCOME BEGAN ENDED.
//
//   - KIND is write, swap, read or peek. A swap writes, and sees the value that it replaces. A read
//     catches up first. A peek doesn't, so it may be stale.
//   - WRITTEN differs in all writes and swaps. Each register begins with 0.
//   - OUTCOME is ok, refused or unknown. A refused call has no effect. An unknown one may take effect
//     at any later time, or never.
//
// The history must be linearizable without its peeks. As a control, it must not be so with them.
package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"time"

	"github.com/anishathalye/porcupine"
)

const (
	patience = 10 * time.Minute
	// A history with fewer successful calls of any kind shows too little.
	callsMin = 100
)

type call struct {
	kind, key, outcome          string
	written, seen, began, ended int64
}

func (c call) writes() bool { return c.kind == "write" || c.kind == "swap" }
func (c call) sees() bool   { return c.kind != "write" && c.outcome == "ok" }

func parse(input io.Reader) ([]call, error) {
	var history []call
	lines := bufio.NewScanner(input)
	for lines.Scan() {
		var c call
		_, err := fmt.Sscan(lines.Text(), &c.kind, &c.key, &c.written, &c.seen, &c.outcome, &c.began, &c.ended)
		if err != nil {
			return nil, fmt.Errorf("line %d is no call: %w", len(history)+1, err)
		}
		history = append(history, c)
	}
	return history, lines.Err()
}

// operations returns the calls that matter, by their keys. An unknown write that no call has seen
// can count as one that never took effect. Leaving it out keeps the search small.
func operations(history []call, withPeeks bool) map[string][]porcupine.Operation {
	counts := func(c call) bool { return withPeeks || c.kind != "peek" }
	isSeen := map[int64]bool{}
	for _, c := range history {
		if counts(c) && c.sees() {
			isSeen[c.seen] = true
		}
	}
	byKey := map[string][]porcupine.Operation{}
	for _, c := range history {
		if c.outcome == "unknown" && c.writes() && isSeen[c.written] {
			c.ended = math.MaxInt64
		} else if c.outcome != "ok" || !counts(c) {
			continue
		}
		byKey[c.key] = append(byKey[c.key], porcupine.Operation{Input: c, Call: c.began, Return: c.ended})
	}
	return byKey
}

var register = porcupine.Model{
	Init: func() interface{} { return int64(0) },
	Step: func(state, input, _ interface{}) (bool, interface{}) {
		c := input.(call)
		isPossible := !c.sees() || c.seen == state.(int64)
		if c.writes() {
			return isPossible, c.written
		}
		return isPossible, state
	},
}

// verdict returns Ok, or else the result and the key of a register that isn't known to be linearizable.
func verdict(history []call, withPeeks bool) (porcupine.CheckResult, string) {
	for key, calls := range operations(history, withPeeks) {
		if result := porcupine.CheckOperationsTimeout(register, calls, patience); result != porcupine.Ok {
			return result, key
		}
	}
	return porcupine.Ok, ""
}

func check(history []call) error {
	if result, key := verdict(history, false); result == porcupine.Illegal {
		return fmt.Errorf("the calls on the register %s aren't linearizable", key)
	} else if result != porcupine.Ok {
		return fmt.Errorf("no verdict on the register %s within %v", key, patience)
	}
	count := map[string]int{}
	for _, c := range history {
		count[c.kind+" "+c.outcome]++
	}
	for _, kind := range []string{"write", "swap", "read", "peek"} {
		fmt.Printf("%s: %d ok, %d refused, %d unknown\n",
			kind, count[kind+" ok"], count[kind+" refused"], count[kind+" unknown"])
		if count[kind+" ok"] < callsMin {
			return fmt.Errorf("fewer than %d calls of the kind %s succeeded: record more faults", callsMin, kind)
		}
	}
	if result, _ := verdict(history, true); result != porcupine.Illegal {
		return errors.New("the control failed: the reads without catch_up() weren't rejected")
	}
	fmt.Println("The history is linearizable. With the reads that didn't catch up, it is rejected.")
	return nil
}

func main() {
	history, err := parse(os.Stdin)
	if err == nil {
		err = check(history)
	}
	if err != nil {
		fmt.Println("failed check:", err)
		os.Exit(1)
	}
}
