package main

import (
	"strings"
	"testing"

	"github.com/anishathalye/porcupine"
)

func TestTheModelKnowsWhatARegisterMayDo(t *testing.T) {
	const ok, illegal = porcupine.Ok, porcupine.Illegal
	for _, example := range []struct {
		name, calls string
		expected    porcupine.CheckResult
	}{
		{"a current read", "write a 1 0 ok 1 2; read a 0 1 ok 3 4", ok},
		{"a stale read", "write a 1 0 ok 1 2; read a 0 0 ok 3 4", illegal},
		{"a stale peek", "write a 1 0 ok 1 2; peek a 0 0 ok 3 4", ok},
		{"a read beside a write", "write a 1 0 ok 1 4; read a 0 0 ok 2 3", ok},
		{"a read of another register", "write a 1 0 ok 1 2; read b 0 0 ok 3 4", ok},
		{"a read that goes back", "write a 1 0 ok 1 9; read a 0 1 ok 2 3; read a 0 0 ok 4 5", illegal},
		{"a failed read", "write a 1 0 ok 1 2; read a 0 0 unknown 3 4", ok},
		{"two swaps in a row", "swap a 1 2 ok 1 4; swap a 2 0 ok 2 3", ok},
		{"two swaps of one value", "swap a 1 0 ok 1 4; swap a 2 0 ok 2 3", illegal},
		{"a refused write with an effect", "write a 1 0 refused 1 2; read a 0 1 ok 3 4", illegal},
		{"an unknown write without an effect", "write a 1 0 unknown 1 2; read a 0 0 ok 3 4", ok},
		{"a late unknown write", "write a 1 0 unknown 1 2; read a 0 0 ok 3 4; read a 0 1 ok 5 6", ok},
		{"an early unknown write", "read a 0 1 ok 1 2; write a 1 0 unknown 3 4", illegal},
	} {
		history, err := parse(strings.NewReader(strings.ReplaceAll(example.calls, "; ", "\n")))
		if result, _ := verdict(history, false); err != nil || result != example.expected {
			t.Errorf("%s: got %v and the error %v, expected %v", example.name, result, err, example.expected)
		}
	}
}

func TestAnEmptyHistoryIsNoSuccess(t *testing.T) {
	if check(nil) == nil {
		t.Error("the check has passed")
	}
}
