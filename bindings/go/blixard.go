// SPDX-License-Identifier: Apache-2.0

// Package blixard is a client of libblixard: its store, transactions, watches, triggers, leases,
// locks and elections.
//
// Calls block their goroutine. Those with a context also end with that context; a canceled write
// may still be applied, which Error.Outcome tells.
//
// Any goroutine may use or close any handle, in any order. A call after Close fails with ErrClosed.
// The garbage collector closes nothing.
package blixard

// #cgo !nopkgconfig pkg-config: libblixard-client
// #cgo nopkgconfig LDFLAGS: -lblixard-client
// #include <blixard/blixard-client.h>
import "C"

import (
	"context"
	"time"
	"unsafe"
)

// Client is a connection to a member. A copy shares the connection, and may have other settings.
type Client struct {
	handle  *handle
	tasks   chan struct{} // limits the calls with a context, each of which has a thread of the library
	Timeout time.Duration // 0: 5 s, or until the deadline of the call's context
	// LocalReads lets Get, List and Elected read the member's replica, which needs no quorum and
	// may be outdated. By default they are linearizable.
	LocalReads bool
}

// OpenOptions are those of OpenWith.
type OpenOptions struct {
	Credentials      string        // the file of an enrolled client; "tls://" needs it
	OtherCredentials string        // that for a paired cluster; the client then uses the primary
	Root             string        // the client sees only what is below this path
	Zone             string        // the client prefers members of this zone
	ConnectTimeout   time.Duration // 0: 5 s
	NoWait           bool          // return at once; each call waits for a member until its timeout
}

// Open connects to a member of this host: "unix:PATH".
func Open(address string) (Client, error) { return OpenWith(address, OpenOptions{}) }

// OpenWith also takes "tls://HOST:PORT", or "" for all members that the credentials name.
func OpenWith(address string, options OpenOptions) (Client, error) {
	var client *C.blx_client
	texts := []string{address, options.Credentials, options.OtherCredentials, options.Root, options.Zone}
	if err := withTexts(OutcomeNone, texts, func(t []*C.char) error {
		opts := C.blx_client_opts{size: C.sizeof_blx_client_opts, credentials: t[1], other_credentials: t[2],
			root: t[3], zone: t[4], connect_timeout_ms: ms(options.ConnectTimeout)}
		if options.NoWait {
			opts.flags = C.BLX_CLIENT_NO_WAIT
		}
		return call(func(e *C.blx_error) C.int { return C.blx_client_open(t[0], &opts, &client, e) })
	}); err != nil {
		return Client{}, err
	}
	return Client{
		handle: newHandle("client", unsafe.Pointer(client), nil, func() { C.blx_client_free(client) }),
		// A thread counts for a moment after its call, so half of them stay in reserve.
		tasks: make(chan struct{}, C.BLX_ASYNC_MAX/2),
	}, nil
}

// Close ends the connection, also for the copies, and closes its watches and locks. It cancels the
// waits, the triggers and each request whose context can end. It waits for the other requests, at
// most for their Timeout.
func (c Client) Close() { c.handle.close() }

// pointer is valid while the caller holds the client.
func (c Client) pointer() *C.blx_client { return (*C.blx_client)(c.handle.pointer) }

// request holds the client during a function that takes a blx_error.
func (c Client) request(unsent Outcome, function func(*C.blx_error) C.int) error {
	return c.handle.hold(unsent, func() error { return call(function) })
}

// Status returns the state of the member as JSON, which blx_status() describes. It needs no quorum.
func (c Client) Status(ctx context.Context) ([]byte, error) {
	return cancelable(ctx, c, OutcomeNone, func(c Client) ([]byte, error) {
		var json *C.char
		if err := c.request(OutcomeNone, func(e *C.blx_error) C.int {
			return C.blx_status(c.pointer(), ms(c.Timeout), &json, e)
		}); err != nil {
			return nil, err
		}
		defer C.blx_free(unsafe.Pointer(json))
		return []byte(C.GoString(json)), nil
	})
}
