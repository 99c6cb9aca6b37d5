// SPDX-License-Identifier: Apache-2.0

// Takes a lock, and writes a greeting that the lock guards.
package main

import (
	"blixard"
	"fmt"
	"log"
	"os"
)

func greet(address string) error {
	client, err := blixard.Open(address)
	if err != nil {
		return err
	}
	defer client.Close()

	lock, err := client.Lock("greeter")
	if err != nil {
		return err
	}
	defer lock.Close()

	txn, err := blixard.NewTxn()
	if err != nil {
		return err
	}
	defer txn.Close()
	txn.IfHeld(lock)
	txn.Put("/greeting", []byte("hello from Go"))
	txn.Get("/greeting")

	result, err := client.Commit(txn)
	if err != nil {
		return err
	}
	fmt.Printf("%s at revision %d\n", result.Read[1], result.Revision)
	return nil
}

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: example unix:PATH")
	}
	if err := greet(os.Args[1]); err != nil {
		log.Fatal(err)
	}
}
