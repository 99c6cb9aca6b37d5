// SPDX-License-Identifier: Apache-2.0

package main

import (
	"blixard"
	"context"
	"errors"
	"os"
	"sync"
	"testing"
	"time"
)

func open(t *testing.T) blixard.Client {
	client := must(blixard.Open(os.Getenv("BLIXARD_ADDRESS")))
	t.Cleanup(client.Close)
	return client
}

func within(t *testing.T, limit time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	t.Cleanup(cancel)
	return ctx
}

func TestAnEndedContextSendsNothing(t *testing.T) {
	client := open(t)
	ctx, cancel := context.WithCancel(context.Background())
	cancel()

	_, err := client.PutContext(ctx, "/unsent", nil)

	if !errors.Is(err, context.Canceled) || err.(*blixard.Error).Outcome != blixard.OutcomeNotApplied {
		t.Fatal(err)
	}
	if _, err := client.Get("/unsent"); err == nil {
		t.Fatal("it was written")
	}
}

func TestADeadlineEndsTheWaitsAndLeavesNothing(t *testing.T) {
	client := open(t)
	lock, watch := must(client.Lock("held")), must(client.Watch("/late", 0))
	defer lock.Close()
	defer watch.Close()

	_, lockErr := client.LockContext(within(t, 200*time.Millisecond), "held")
	_, watchErr := watch.NextContext(within(t, 20*time.Millisecond))

	for _, err := range []error{lockErr, watchErr, lock.WaitLost(within(t, 20*time.Millisecond))} {
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Fatal(err)
		}
	}
	if leases := must(client.List("/:leases")); len(leases) != 1 {
		t.Fatal(leases)
	}
	must(client.Put("/late", nil))
	must(watch.NextContext(within(t, time.Minute)))
	must(client.Delete("/:locks/held"))
	must(0, lock.WaitLost(within(t, time.Minute)))
}

func TestMoreGoroutinesThanThreadsWriteWhileOthersWaitForALock(t *testing.T) {
	client, ctx := open(t), within(t, time.Minute)
	var group sync.WaitGroup
	for i := 0; i < 300; i++ {
		group.Add(1)
		go func(takesLock bool) {
			defer group.Done()
			if takesLock {
				defer must(client.LockContext(ctx, "one")).Close()
			}
			must(client.PutContext(ctx, "/many", nil))
		}(i < 70)
	}
	group.Wait()

	if value := must(client.GetContext(ctx, "/many")); value.Version != 300 {
		t.Fatal(value)
	}
}

func TestValuesAreReadAsByTheCommand(t *testing.T) {
	_, err := blixard.ParseDuration("30")
	if err == nil || must(blixard.ParseDuration("7d")) != 168*time.Hour ||
		must(blixard.ParseBytes("1.5KiB")) != 1536 || must(blixard.ParseMilliCPUs("0.5")) != 500 {
		t.Fatal("a value was misread")
	}
}

func TestACanceledWriteTellsTheTruthAboutItsOutcome(t *testing.T) {
	client := open(t)
	for limit := 10 * time.Microsecond; limit < 20*time.Millisecond; limit += limit / 4 {
		path := "/canceled/" + limit.String()

		_, err := client.PutContext(within(t, limit), path, nil)

		if err != nil && !errors.Is(err, context.DeadlineExceeded) {
			t.Fatal(err)
		}
		_, missing := client.Get(path)
		if err == nil && missing != nil ||
			err != nil && err.(*blixard.Error).Outcome != blixard.OutcomeUnknown && missing == nil {
			t.Fatal(limit, err, missing)
		}
	}
}
