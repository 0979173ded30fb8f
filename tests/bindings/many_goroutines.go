// Calls the library from many goroutines at once. languages_test.py puts this file beside the program of
// docs/c.md, whose main() never runs here.
package main

// #include <syncline.h>
// static sl_text borrow(_GoString_ s) { return (sl_text){_GoStringPtr(s), _GoStringLen(s)}; }
import "C"

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
)

const goroutines, rounds = 16, 500

type caller func(steps func() C.sl_code) error

// Like call(), but ignores the manual's advice.
func callUnlocked(steps func() C.sl_code) error {
	if steps() != C.sl_ok {
		return errors.New(C.GoString(C.sl_last_error()))
	}
	return nil
}

// Returns how often isRight returned false.
func countWrong(isRight func(name string) bool) int64 {
	var wrong atomic.Int64
	var group sync.WaitGroup
	for number := 0; number < goroutines; number++ {
		group.Add(1)
		go func(name string) {
			defer group.Done()
			for round := 0; round < rounds; round++ {
				if !isRight(name) {
					wrong.Add(1)
				}
			}
		}(fmt.Sprintf("option_%d_x", number))
	}
	group.Wait()
	return wrong.Load()
}

func wrongMessages(run caller) int64 {
	return countWrong(func(name string) bool {
		err := run(func() C.sl_code {
			defer runtime.Gosched() // The scheduler may do this at any time.
			var replica *C.sl_replica
			return C.sl_open(C.borrow(`{"`+name+`":1}`), &replica)
		})
		return err != nil && strings.Contains(err.Error(), name)
	})
}

func refusedUpdates(run caller) int64 {
	var replica *C.sl_replica
	must(func() C.sl_code { return C.sl_open(C.borrow(""), &replica) })
	defer C.sl_close(replica)
	var shop *C.sl_keyspace
	must(func() C.sl_code { return C.sl_keyspace_open(replica, C.borrow("shop"), &shop) })
	defer C.sl_keyspace_free(shop)
	return countWrong(func(string) bool {
		return nil == run(func() C.sl_code {
			var update *C.sl_update
			if code := C.sl_begin(shop, C.borrow(""), &update); code != C.sl_ok {
				return code
			}
			runtime.Gosched()
			return C.sl_commit(update, nil)
		})
	})
}

func init() {
	fmt.Println(wrongMessages(call), refusedUpdates(call))
	fmt.Println(wrongMessages(callUnlocked), refusedUpdates(callUnlocked))
	os.Exit(0)
}
