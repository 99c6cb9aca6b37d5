// SPDX-License-Identifier: Apache-2.0

package main

import (
	"blixard"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

func same(t *testing.T, want string, got ...any) {
	t.Helper()
	if text := strings.TrimSpace(fmt.Sprintln(got...)); text != want {
		t.Fatalf("got %s, want %s", text, want)
	}
}

func command(words ...string) string {
	process := exec.Command(os.Getenv("BLIXARD"), words...)
	process.Stderr = os.Stderr
	return string(must(process.Output()))
}

func TestCredentialsOpenAClientOverTLS(t *testing.T) {
	file, socket := t.TempDir()+"/credentials", strings.TrimPrefix(os.Getenv("BLIXARD_ADDRESS"), "unix:")
	token := strings.TrimSpace(command("--socket", socket, "token", "create", "--name", "gopher", "--role", "client"))
	command("client", "enroll", "--token", token, "--credentials", file)

	client := must(blixard.OpenWith("", blixard.OpenOptions{Credentials: file, Root: "/tenant", Zone: "eu/a"}))
	defer client.Close()

	must(client.Put("/a", []byte("one")))
	same(t, "one", string(must(open(t).Get("/tenant/a")).Data))
	expect(t, blixard.ErrNotFound, errorOf(blixard.OpenWith("", blixard.OpenOptions{Credentials: file + "2"})))
	expect(t, blixard.ErrInvalid, errorOf(blixard.OpenWith("", blixard.OpenOptions{Credentials: file, Root: "/a\x00"})))
}

func TestAClientOpensBeforeItsMemberListens(t *testing.T) {
	path := t.TempDir() + "/socket"
	client := must(blixard.OpenWith("unix:"+path, blixard.OpenOptions{NoWait: true}))
	defer client.Close()

	if err := os.Symlink(strings.TrimPrefix(os.Getenv("BLIXARD_ADDRESS"), "unix:"), path); err != nil {
		t.Fatal(err)
	}
	must(client.Put("/early", nil))
}

func TestAnErrorMatchesOnlyItsSentinel(t *testing.T) {
	client := open(t)
	must(client.Put("/is/a", nil))
	errs := map[error]error{
		blixard.ErrNotFound: errorOf(client.Get("/is/none")),
		blixard.ErrNoValue:  errorOf(client.Get("/is")),
		blixard.ErrExists:   errorOf(client.PutIfAbsent("/is/a", nil)),
		blixard.ErrConflict: errorOf(client.CasRevision("/is/a", 0, nil)),
		blixard.ErrInvalid:  errorOf(client.Get("is")),
		blixard.ErrTooBig:   errorOf(client.Put("/is/a", make([]byte, 2<<20))),
		blixard.ErrTimeout:  errorOf(must(client.Watch("/is/none", 0)).Next(time.Millisecond)),
	}
	for own, err := range errs {
		for other := range errs {
			same(t, fmt.Sprint(own == other), errors.Is(fmt.Errorf("wrapped: %w", err), other))
		}
		same(t, fmt.Sprint(own == blixard.ErrTimeout), err.(*blixard.Error).Temporary())
	}
}

func TestAWriteHasAConditionAndALifetime(t *testing.T) {
	client, ctx := open(t), within(t, time.Minute)
	put := func(options blixard.PutOptions) (uint64, error) {
		return client.PutWith(ctx, "/life/a", []byte("one"), options)
	}
	lease := must(client.Grant(time.Minute))
	revision := must(put(blixard.PutOptions{If: blixard.IfAbsent(), Lease: lease}))
	same(t, fmt.Sprint(revision), must(client.List("/life"))[0].Revision)
	watch := must(client.WatchWith(ctx, "/life/*", blixard.WatchOptions{Existing: true}))

	expect(t, blixard.ErrConflict, errorOf(put(blixard.PutOptions{If: blixard.IfValue(nil)})),
		errorOf(put(blixard.PutOptions{If: blixard.IfRevision(revision + 1)})))
	expect(t, blixard.ErrInvalid, errorOf(put(blixard.PutOptions{TTL: -time.Second})))
	must(0, client.Revoke(lease))
	must(put(blixard.PutOptions{If: blixard.IfRevision(0), TTL: 100 * time.Millisecond}))

	for _, kind := range []blixard.EventKind{blixard.EventPut, blixard.EventSynced, blixard.EventDelete,
		blixard.EventPut, blixard.EventDelete} {
		same(t, fmt.Sprint(kind), must(watch.NextContext(ctx)).Kind)
	}
}

func TestATransactionCopiesItsArgumentsAndTellsWhatExisted(t *testing.T) {
	client, txn, data := open(t), must(blixard.NewTxn()), []byte("one")
	must(client.Put("/tree/a/b", nil))
	txn.IfExists("/tree/a/b")
	txn.Get("/tree/a/b")
	txn.Put("/kept", data)
	txn.DeleteTree("/tree")
	copy(data, "two")

	same(t, "[true false]", must(client.Commit(txn)).Existed[:2])

	same(t, "one", string(must(client.Get("/kept")).Data))
	expect(t, blixard.ErrConflict, errorOf(client.Commit(txn)))
}

func TestLocksAndElectionsTakeOptions(t *testing.T) {
	client, ctx := open(t), within(t, time.Minute)
	options := blixard.LockOptions{TTL: time.Hour, Holder: "gopher"}

	lock, office := must(client.LockWith(ctx, "long", options)), must(client.Elect(ctx, "chief", []byte("me"), options))

	same(t, "gopher true", string(must(client.Get(lock.Path())).Data), lock.Left() > time.Minute)
	same(t, "me", string(must(client.Elected(ctx, "chief")).Data))
	office.Close()
	expect(t, blixard.ErrNotFound, errorOf(client.Elected(ctx, "chief")))
	same(t, "true", strings.Contains(string(must(client.Status(ctx))), `"n1"`))
}

// withoutQuorum starts one of two members, and connects to it.
func withoutQuorum(t *testing.T) blixard.Client {
	dir, members := t.TempDir(), []string{}
	for _, name := range []string{"a", "b"} {
		listener := must(net.Listen("tcp", "127.0.0.1:0"))
		members = append(members, name+"="+listener.Addr().String())
		if name == "a" {
			listener.Close()
		} else {
			t.Cleanup(func() { listener.Close() }) // it never answers
		}
	}
	command(append([]string{"cluster", "init", "--bundle", dir}, members...)...)
	command("cluster", "init", "--data-dir", dir+"/a", "--from", dir+"/a.bundle")
	member := exec.Command(os.Getenv("BLIXARD"), "node", "run", "--data-dir", dir+"/a", "--socket", dir+"/s")
	must(0, member.Start())
	t.Cleanup(func() { _, _ = member.Process.Kill(), member.Wait() })
	// It polls, because no event tells that the socket is there.
	for ctx := within(t, time.Minute); ; time.Sleep(10 * time.Millisecond) {
		if client, err := blixard.Open("unix:" + dir + "/s"); err == nil {
			t.Cleanup(client.Close)
			return client
		}
		must(0, ctx.Err())
	}
}

func TestLocalReadsNeedNoQuorum(t *testing.T) {
	client := withoutQuorum(t)
	local := client
	local.LocalReads = true

	expect(t, blixard.ErrNoQuorum, errorOf(client.Get("/a")), errorOf(client.List("/")))
	expect(t, blixard.ErrNotFound, errorOf(local.Get("/a")), errorOf(local.Elected(context.Background(), "a")))
	must(local.List("/"))
}

func TestATriggerRepeatsOnlyWhatWasNotHandled(t *testing.T) {
	client, refusal := open(t), errors.New("refused")
	ctx, cancel := context.WithCancel(within(t, time.Minute))
	var seen []string
	run := func(ctx context.Context, options blixard.TriggerOptions, handle func(string) error) error {
		return client.Trigger(ctx, "jobs", "/jobs/*", options, func(event blixard.Event) error {
			seen = append(seen, string(event.Data))
			return handle(string(event.Data))
		})
	}
	for _, job := range []string{"1", "2", "3"} {
		must(client.Put("/jobs/"+job, []byte(job)))
	}

	expect(t, refusal, run(ctx, blixard.TriggerOptions{Existing: true}, func(job string) error {
		return map[string]error{"2": refusal}[job]
	}))
	expect(t, context.Canceled, run(ctx, blixard.TriggerOptions{}, func(string) error { cancel(); return nil }))
	must(0, run(within(t, time.Minute), blixard.TriggerOptions{Idle: 200 * time.Millisecond}, func(string) error { return nil }))

	same(t, "[1 2 2 3]", seen)
	must(0, client.RemoveTrigger(context.Background(), "jobs"))
	expect(t, blixard.ErrNotFound, client.RemoveTrigger(context.Background(), "jobs"))
}
