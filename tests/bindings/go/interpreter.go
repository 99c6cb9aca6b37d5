// SPDX-License-Identifier: Apache-2.0

// Performs the steps of ../README.md with the package of bindings/go.
package main

import (
	"blixard"
	"bufio"
	"encoding/hex"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

var (
	client blixard.Client
	txn    blixard.Txn
	watch  blixard.Watch
	locks  = map[string]blixard.Lock{}
)

// must ends the step at an error.
func must[T any](result T, err error) T {
	if err != nil {
		panic(err)
	}
	return result
}

func data(word string) []byte          { return must(hex.DecodeString(word[1:])) }
func number(word string) uint64        { return must(strconv.ParseUint(word, 10, 64)) }
func millis(word string) time.Duration { return time.Duration(number(word)) * time.Millisecond }

func word(b []byte) string {
	if b == nil {
		return "-"
	}
	return "x" + hex.EncodeToString(b)
}

// act performs the steps without a result.
func act(step string, a []string) {
	switch step {
	case "open":
		client = must(blixard.Open(a[0]))
	case "close":
		client.Close()
	case "timeout":
		client.Timeout = millis(a[0])
	case "txn":
		txn.Close()
		txn = must(blixard.NewTxn())
	case "txn_if_absent":
		txn.IfAbsent(a[0])
	case "txn_if_value":
		txn.IfValue(a[0], data(a[1]))
	case "txn_if_revision":
		txn.IfRevision(a[0], number(a[1]))
	case "txn_if_held":
		txn.IfHeld(locks[a[0]])
	case "txn_put":
		txn.Put(a[0], data(a[1]))
	case "txn_delete":
		txn.Delete(a[0])
	case "txn_get":
		txn.Get(a[0])
	case "txn_else":
		txn.Else()
	case "watch":
		watch = must(client.Watch(a[0], number(a[1])))
	case "unwatch":
		watch.Close()
	case "lease_renew":
		must(0, client.Renew(number(a[0])))
	case "lease_revoke":
		must(0, client.Revoke(number(a[0])))
	case "unlock":
		locks[a[0]].Close()
	default:
		panic("unknown step " + step)
	}
}

func perform(step string, a []string) (results []any) {
	switch step {
	case "get":
		value := must(client.Get(a[0]))
		return []any{word(value.Data), value.Revision, value.Version}
	case "list":
		for _, entry := range must(client.List(a[0])) {
			results = append(results, entry.Name, word(entry.Data))
		}
	case "put":
		return []any{must(client.Put(a[0], data(a[1])))}
	case "put_leased":
		return []any{must(client.PutLeased(a[0], data(a[1]), number(a[2])))}
	case "put_if_absent":
		return []any{must(client.PutIfAbsent(a[0], data(a[1])))}
	case "cas":
		return []any{must(client.Cas(a[0], data(a[1]), data(a[2])))}
	case "cas_revision":
		return []any{must(client.CasRevision(a[0], number(a[1]), data(a[2])))}
	case "delete":
		return []any{must(client.Delete(a[0]))}
	case "delete_tree":
		return []any{must(client.DeleteTree(a[0]))}
	case "commit":
		result := must(client.Commit(txn))
		results = []any{map[bool]string{true: "then", false: "else"}[result.Succeeded], result.Revision}
		for _, read := range result.Read {
			results = append(results, word(read))
		}
	case "next":
		event := must(watch.Next(5 * time.Second))
		kind := map[bool]string{true: "delete", false: "put"}[event.Data == nil]
		return []any{kind, event.Path, word(event.Data), event.Revision}
	case "lease_grant":
		return []any{must(client.Grant(millis(a[0])))}
	case "lock":
		locks[a[0]] = must(client.Lock(a[1]))
		return []any{locks[a[0]].Fence()}
	default:
		act(step, a)
	}
	return results
}

func answer(words []string) {
	defer func() {
		if cause := recover(); cause != nil {
			err, ok := cause.(*blixard.Error)
			if !ok {
				panic(cause)
			}
			outcome := []string{"none", "not_applied", "unknown"}[err.Outcome]
			fmt.Println("error", err.Code, outcome, err.Revision)
		}
	}()
	fmt.Println(append([]any{"ok"}, perform(words[0], words[1:])...)...)
}

func main() {
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, 1<<22)
	for lines.Scan() {
		answer(strings.Fields(lines.Text()))
	}
}
