// SPDX-License-Identifier: Apache-2.0

package main

import (
	"blixard"
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"testing"
	"time"
)

func errorOf[T any](_ T, err error) error { return err }

func expect(t *testing.T, target error, errs ...error) {
	t.Helper()
	for i, err := range errs {
		if !errors.Is(err, target) {
			t.Fatalf("call %d: got %v, want %v", i, err, target)
		}
	}
}

// everyCall makes each call of a client once. Its paths and names begin with name.
func everyCall(ctx context.Context, c blixard.Client, name string) []error {
	path, txn := "/"+name, must(blixard.NewTxn())
	txn.Put(path, nil)
	return []error{
		errorOf(c.Put(path, nil)), errorOf(c.PutContext(ctx, path, nil)),
		errorOf(c.Get(path)), errorOf(c.GetContext(ctx, path)),
		errorOf(c.List(path)), errorOf(c.ListContext(ctx, path)),
		errorOf(c.Cas(path, nil, nil)), errorOf(c.Delete(path)),
		errorOf(c.Commit(txn)), errorOf(c.CommitContext(ctx, txn)),
		errorOf(c.Watch(path, 0)), errorOf(c.WatchContext(ctx, path, 0)),
		errorOf(c.Lock(name)), errorOf(c.Elect(ctx, name, nil, blixard.LockOptions{})),
		errorOf(c.Elected(ctx, name)), errorOf(c.Status(ctx)),
		errorOf(c.Grant(time.Second)), c.Renew(1), c.Revoke(1),
		c.Trigger(ctx, name, path, blixard.TriggerOptions{Idle: time.Millisecond}, func(blixard.Event) error { return nil }),
		c.RemoveTrigger(ctx, name),
	}
}

func TestEachCallAfterCloseFails(t *testing.T) {
	client, other, ctx := open(t), open(t), within(t, time.Minute)
	clone, txn := client, must(blixard.NewTxn())
	watch, lock := must(client.Watch("/closed", 0)), must(client.Lock("closed"))

	client.Close()
	clone.Close()

	expect(t, blixard.ErrClosed, everyCall(ctx, clone, "closed")...)
	expect(t, blixard.ErrClosed, errorOf(watch.Next(0)), errorOf(watch.NextContext(ctx)), lock.WaitLost(ctx))
	err := errorOf(client.Put("/closed", nil)).(*blixard.Error)
	if err.Outcome != blixard.OutcomeNotApplied || errors.Is(err, context.Canceled) || lock.Left() != 0 {
		t.Fatal(err, lock.Left())
	}
	expect(t, blixard.ErrNotFound, errorOf(other.Get(lock.Path())))
	txn.IfHeld(lock)
	expect(t, blixard.ErrConflict, errorOf(other.Commit(txn)))
	for _, end := range []func(){watch.Close, lock.Close, txn.Close} {
		end()
		end()
	}
	txn.Put("/closed", nil)
	expect(t, blixard.ErrClosed, errorOf(other.Commit(txn)))
}

func TestZeroValuesRefuseCalls(t *testing.T) {
	client, err := blixard.Open("unix:" + t.TempDir() + "/none")
	ctx, guarded := within(t, time.Minute), must(blixard.NewTxn())
	var watch blixard.Watch
	var lock blixard.Lock
	var txn blixard.Txn
	txn.Put("/zero", nil)
	guarded.IfHeld(lock)

	expect(t, blixard.ErrConnect, err)
	expect(t, blixard.ErrInvalid, everyCall(ctx, client, "zero")...)
	expect(t, blixard.ErrInvalid, errorOf(watch.Next(0)), lock.WaitLost(ctx),
		errorOf(open(t).Commit(txn)), errorOf(open(t).Commit(guarded)))
	for _, end := range []func(){client.Close, watch.Close, lock.Close, txn.Close} {
		end()
	}
}

func TestCloseEndsTheWaitsOfOtherGoroutines(t *testing.T) {
	client, other, ctx := open(t), open(t), context.Background()
	must(other.Lock("waited"))
	watch, lock := must(client.Watch("/never", 0)), must(client.Lock("kept"))
	queued := must(other.Watch("/:locks/waited/*", 0))
	waits := []func() error{
		func() error { return errorOf(watch.Next(blixard.Forever)) },
		func() error { return errorOf(watch.NextContext(ctx)) },
		func() error { return lock.WaitLost(ctx) },
		func() error { return client.Trigger(ctx, "never", "/never", blixard.TriggerOptions{}, nil) },
		func() error { return errorOf(client.LockContext(ctx, "waited")) },
		func() error { return errorOf(client.LockWith(ctx, "waited", blixard.LockOptions{Fair: true})) },
	}
	results := make(chan error)
	for _, wait := range waits {
		go func(wait func() error) { results <- wait() }(wait)
	}
	must(queued.Next(time.Minute))

	client.Close()

	for range waits {
		expect(t, blixard.ErrClosed, <-results)
	}
	if queue := must(other.List("/:locks/waited")); len(queue) != 0 {
		t.Fatal(queue)
	}
}

func TestClosesRaceWithCallsAndWithEachOther(t *testing.T) {
	ctx, other := within(t, 5*time.Minute), open(t)
	for round := 0; round < 15; round++ {
		client, name := open(t), fmt.Sprint("race", round)
		watch, lock := must(client.Watch("/*", 0)), must(client.Lock(name))
		var group sync.WaitGroup
		start := func(work func()) {
			group.Add(1)
			go func() { defer group.Done(); work() }()
		}
		for i := 0; i < 3; i++ {
			own := fmt.Sprint(name, "-", i)
			start(func() { everyCall(ctx, client, own) })
			start(func() {
				for errorOf(watch.Next(blixard.Forever)) == nil {
					lock.Left()
				}
			})
		}
		// Each round closes at a later point of the calls.
		for i := 0; i < round; i++ {
			must(other.Put("/race", nil))
		}
		for _, end := range []func(){client.Close, watch.Close, lock.Close, client.Close} {
			start(end)
		}
		group.Wait()

		for _, held := range must(other.List("/:locks")) {
			t.Fatal(round, held)
		}
	}
}

func TestAHandlerMayCloseItsClientOrPanic(t *testing.T) {
	client, ctx := open(t), within(t, time.Minute)
	must(client.Put("/inside/a", nil))
	run := func(c blixard.Client, handle func()) error {
		return c.Trigger(ctx, "inside", "/inside/*", blixard.TriggerOptions{Existing: true}, func(blixard.Event) error {
			handle()
			return nil
		})
	}

	expect(t, blixard.ErrClosed, run(client, client.Close))

	defer func() {
		if cause := recover(); cause != "the event came again" {
			t.Fatal(cause)
		}
	}()
	t.Fatal(run(open(t), func() { panic("the event came again") }))
}

// The times to live are long, so only a release lets the next goroutine in.
func TestAGoroutineThatEndsInAnyWayPassesItsLockAndItsTriggerOn(t *testing.T) {
	client, ctx := open(t), within(t, time.Minute)
	must(client.Put("/ends/a", nil))
	for i, end := range []func(){runtime.Goexit, func() { panic("a bug") }, runtime.Goexit} {
		hadEvent := make(chan bool, 1)
		go func(end func()) {
			isHandling := false
			defer func() {
				_ = recover()
				hadEvent <- isHandling
			}()
			defer must(client.LockWith(ctx, "ends", blixard.LockOptions{TTL: time.Hour})).Close()
			_ = client.Trigger(ctx, "ends", "/ends/*", blixard.TriggerOptions{Existing: true, TTL: time.Hour},
				func(blixard.Event) error {
					isHandling = true
					end()
					return nil
				})
		}(end)
		if !<-hadEvent {
			t.Fatalf("goroutine %d did not get the lock and the event", i)
		}
	}
}
