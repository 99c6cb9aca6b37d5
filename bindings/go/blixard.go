// SPDX-License-Identifier: Apache-2.0

// Package blixard is a client of libblixard: its store, transactions, watches, leases and locks.
//
// Calls block their goroutine. Those that end in Context also end with their context; a canceled
// write may still be applied, which Error.Outcome tells.
//
// Nothing is freed by the garbage collector: close each handle once,
// when no call uses it, and close watches and locks before their client.
package blixard

// #cgo !nopkgconfig pkg-config: libblixard-client
// #cgo nopkgconfig LDFLAGS: -lblixard-client
// #include <blixard/blixard-client.h>
import "C"

import (
	"math"
	"strings"
	"time"
	"unsafe"
)

// Outcome says whether a write that failed can have been applied.
type Outcome int

const (
	OutcomeNone       Outcome = C.BLX_OUTCOME_NONE
	OutcomeNotApplied Outcome = C.BLX_OUTCOME_NOT_APPLIED
	OutcomeUnknown    Outcome = C.BLX_OUTCOME_UNKNOWN
)

// Error is a failed call.
type Error struct {
	Code     string // such as "BLX_ENOENT"
	Outcome  Outcome
	Revision uint64 // after a conflict: the current revision
	Message  string
}

func (e *Error) Error() string { return e.Message }

// call runs a function that takes a blx_error.
func call(function func(*C.blx_error) C.int) error {
	report := C.blx_error{size: C.sizeof_blx_error}
	code := function(&report)
	if code >= 0 {
		return nil
	}
	message := C.GoString(&report.message[0])
	if message == "" {
		message = C.GoString(C.blx_strerror(code))
	}
	name := C.GoString(C.blx_err_name(code))
	return &Error{name, Outcome(report.outcome), uint64(report.revision), message}
}

// text returns a C string in Go's memory, which the library borrows only during a call. A string
// with a NUL would name another path. It becomes NULL, which the library refuses with BLX_EINVAL.
func text(s string) *C.char {
	if strings.IndexByte(s, 0) >= 0 {
		return nil
	}
	return (*C.char)(start([]byte(s + "\x00")))
}

func start(b []byte) unsafe.Pointer {
	if len(b) == 0 {
		return nil
	}
	return unsafe.Pointer(&b[0])
}

func size(b []byte) C.size_t { return C.size_t(len(b)) }

// copyIf returns nil for no value, and an empty slice for an empty value.
func copyIf(exists bool, data unsafe.Pointer, n C.size_t) []byte {
	if !exists {
		return nil
	}
	return C.GoBytes(data, C.int(n))
}

// Forever is a timeout without limit, for Client.Lock and Watch.Next.
const Forever = time.Duration(math.MaxInt64)

func ms(d time.Duration) C.uint32_t {
	return C.uint32_t(math.Max(0, math.Min(math.Ceil(float64(d)/1e6), math.MaxUint32)))
}

// Client is a connection to a member. Any number of goroutines may use it. A copy shares the
// connection, and may have another Timeout.
type Client struct {
	handle  *C.blx_client
	tasks   chan struct{} // limits the calls with a context, each of which has a thread of the library
	Timeout time.Duration // 0: 5 s, or until the deadline of the call's context
}

// Open connects to "unix:PATH".
func Open(address string) (Client, error) {
	var handle *C.blx_client
	err := call(func(e *C.blx_error) C.int { return C.blx_client_open(text(address), nil, &handle, e) })
	// A thread counts for a moment after its call, so half of them stay in reserve.
	return Client{handle: handle, tasks: make(chan struct{}, C.BLX_ASYNC_MAX/2)}, err
}

// Close ends the connection, also for the copies.
func (c Client) Close() { C.blx_client_free(c.handle) }

// Value is a value as it was read.
type Value struct {
	Data              []byte
	Revision, Version uint64
}

// Get is a linearizable read.
func (c Client) Get(path string) (Value, error) {
	opts := C.blx_read_opts{size: C.sizeof_blx_read_opts, timeout_ms: ms(c.Timeout)}
	var v *C.blx_value
	if err := call(func(e *C.blx_error) C.int {
		return C.blx_get_consistent(c.handle, text(path), &opts, &v, nil, e)
	}); err != nil {
		return Value{}, err
	}
	defer C.blx_value_free(v)
	data := copyIf(true, C.blx_value_data(v), C.blx_value_len(v))
	return Value{data, uint64(C.blx_value_revision(v)), uint64(C.blx_value_version(v))}, nil
}

// Entry is a child of a directory.
type Entry struct {
	Name string
	Data []byte // nil: it has only children
}

// List is a linearizable read of the children of a directory.
func (c Client) List(path string) ([]Entry, error) {
	opts := C.blx_list_opts{size: C.sizeof_blx_list_opts, timeout_ms: ms(c.Timeout),
		consistency: C.BLX_READ_LINEARIZABLE}
	var list *C.blx_list
	if err := call(func(e *C.blx_error) C.int {
		return C.blx_list_children(c.handle, text(path), &opts, &list, e)
	}); err != nil {
		return nil, err
	}
	defer C.blx_list_free(list)
	entries := make([]Entry, C.blx_list_count(list))
	for i := range entries {
		e := C.blx_list_entry{size: C.sizeof_blx_list_entry}
		C.blx_list_at(list, C.size_t(i), &e) // i is in range
		entries[i] = Entry{C.GoString(e.name), copyIf(e.has_value != 0, e.value, e.value_len)}
	}
	return entries, nil
}

func (c Client) writeOpts() *C.blx_write_opts {
	return &C.blx_write_opts{size: C.sizeof_blx_write_opts, timeout_ms: ms(c.Timeout)}
}

// number runs a function that returns a revision or an id.
func number(function func(*C.uint64_t, *C.blx_error) C.int) (uint64, error) {
	var n C.uint64_t
	err := call(func(e *C.blx_error) C.int { return function(&n, e) })
	return uint64(n), err
}

// Put sets a value. Like all writes it returns its revision.
func (c Client) Put(path string, data []byte) (uint64, error) { return c.PutLeased(path, data, 0) }

// PutLeased sets a value that is removed when the lease ends.
func (c Client) PutLeased(path string, data []byte, lease uint64) (uint64, error) {
	opts := c.writeOpts()
	opts.lease_id = C.uint64_t(lease)
	return number(func(ret *C.uint64_t, e *C.blx_error) C.int {
		return C.blx_put(c.handle, text(path), start(data), size(data), opts, ret, e)
	})
}

// PutIfAbsent fails with BLX_EEXIST if the path has a value.
func (c Client) PutIfAbsent(path string, data []byte) (uint64, error) {
	return number(func(ret *C.uint64_t, e *C.blx_error) C.int {
		return C.blx_put_if_absent(c.handle, text(path), start(data), size(data), c.writeOpts(), ret, e)
	})
}

// Cas fails with BLX_ECONFLICT unless the current value equals expect.
func (c Client) Cas(path string, expect, data []byte) (uint64, error) {
	return number(func(ret *C.uint64_t, e *C.blx_error) C.int {
		return C.blx_cas(c.handle, text(path), start(expect), size(expect), start(data), size(data),
			c.writeOpts(), ret, e)
	})
}

// CasRevision fails with BLX_ECONFLICT unless the last write was at this revision.
func (c Client) CasRevision(path string, revision uint64, data []byte) (uint64, error) {
	return number(func(ret *C.uint64_t, e *C.blx_error) C.int {
		return C.blx_cas_revision(c.handle, text(path), C.uint64_t(revision), start(data), size(data),
			c.writeOpts(), ret, e)
	})
}

func (c Client) delete(path string, flags C.uint32_t) (uint64, error) {
	opts := c.writeOpts()
	opts.flags = flags
	return number(func(ret *C.uint64_t, e *C.blx_error) C.int {
		return C.blx_delete(c.handle, text(path), opts, ret, e)
	})
}

// Delete removes a value.
func (c Client) Delete(path string) (uint64, error) { return c.delete(path, 0) }

// DeleteTree also removes everything below it.
func (c Client) DeleteTree(path string) (uint64, error) { return c.delete(path, C.BLX_DELETE_TREE) }

// Txn is a transaction, for one goroutine at a time. The methods are those of blixard/txn.h. The
// library remembers an error while building, and Commit returns it.
type Txn struct{ handle *C.blx_txn }

// NewTxn creates an empty transaction.
func NewTxn() (Txn, error) {
	var handle *C.blx_txn
	err := call(func(*C.blx_error) C.int { return C.blx_txn_create(&handle) })
	return Txn{handle}, err
}

func (t Txn) Close()               { C.blx_txn_free(t.handle) }
func (t Txn) IfAbsent(path string) { C.blx_txn_if_absent(t.handle, text(path)) }
func (t Txn) IfValue(path string, b []byte) {
	C.blx_txn_if_value(t.handle, text(path), start(b), size(b))
}
func (t Txn) IfHeld(lock Lock)          { C.blx_txn_if_held(t.handle, lock.handle) }
func (t Txn) Put(path string, b []byte) { C.blx_txn_put(t.handle, text(path), start(b), size(b)) }
func (t Txn) Delete(path string)        { C.blx_txn_delete(t.handle, text(path)) }
func (t Txn) Get(path string)           { C.blx_txn_get(t.handle, text(path)) }
func (t Txn) Else()                     { C.blx_txn_else(t.handle) }

func (t Txn) IfRevision(path string, revision uint64) {
	C.blx_txn_if_revision(t.handle, text(path), C.uint64_t(revision))
}

// TxnResult is the result of a commit.
type TxnResult struct {
	Succeeded bool // false: the else-branch was applied
	Revision  uint64
	Read      [][]byte // for each operation applied: what it has read, or nil
}

// Commit fails with BLX_ECONFLICT if a guard does not hold and there is no else-branch.
func (c Client) Commit(t Txn) (TxnResult, error) {
	var r *C.blx_txn_result
	if err := call(func(e *C.blx_error) C.int {
		return C.blx_txn_commit(c.handle, t.handle, c.writeOpts(), &r, e)
	}); err != nil {
		return TxnResult{}, err
	}
	defer C.blx_txn_result_free(r)
	read := make([][]byte, C.blx_txn_result_count(r))
	for i := range read {
		op := C.blx_txn_op_result{size: C.sizeof_blx_txn_op_result}
		C.blx_txn_result_at(r, C.size_t(i), &op) // i is in range
		read[i] = copyIf(op.value != nil, op.value, op.value_len)
	}
	return TxnResult{C.blx_txn_result_succeeded(r) != 0, uint64(C.blx_txn_result_revision(r)), read}, nil
}

// Watch reports changes, to one goroutine at a time.
type Watch struct{ handle *C.blx_watch }

// Event is a change.
type Event struct {
	Path     string
	Data     []byte // nil: the value was removed
	Revision uint64
}

// Watch reports the changes from a revision on; 0: those after the call.
func (c Client) Watch(pattern string, from uint64) (Watch, error) {
	opts := C.blx_watch_opts{size: C.sizeof_blx_watch_opts, timeout_ms: ms(c.Timeout),
		from_revision: C.uint64_t(from)}
	var handle *C.blx_watch
	err := call(func(e *C.blx_error) C.int {
		return C.blx_watch_open(c.handle, text(pattern), &opts, &handle, e)
	})
	return Watch{handle}, err
}

// Next fails with BLX_ETIMEOUT if there is no change yet. Any other error ends the watch.
func (w Watch) Next(timeout time.Duration) (Event, error) {
	event := C.blx_event{size: C.sizeof_blx_event}
	if err := call(func(e *C.blx_error) C.int {
		code := C.blx_watch_next(w.handle, ms(timeout), &event, e)
		if code == 0 && event.kind == C.BLX_EVENT_COMPACTED {
			return C.BLX_ECOMPACTED
		}
		return code
	}); err != nil {
		return Event{}, err
	}
	data := copyIf(event.kind == C.BLX_EVENT_PUT, event.value, event.value_len)
	return Event{C.GoString(event.path), data, uint64(event.revision)}, nil
}

func (w Watch) Close() { C.blx_watch_free(w.handle) }

// Grant returns the id of a new lease, which the caller renews.
func (c Client) Grant(ttl time.Duration) (uint64, error) {
	return number(func(ret *C.uint64_t, e *C.blx_error) C.int {
		return C.blx_lease_grant(c.handle, ms(ttl), nil, ms(c.Timeout), ret, e)
	})
}

// Renew fails with BLX_ENOENT if the lease has ended.
func (c Client) Renew(lease uint64) error {
	return call(func(e *C.blx_error) C.int {
		return C.blx_lease_renew(c.handle, C.uint64_t(lease), ms(c.Timeout), e)
	})
}

// Revoke ends a lease, and removes its values.
func (c Client) Revoke(lease uint64) error {
	return call(func(e *C.blx_error) C.int {
		return C.blx_lease_revoke(c.handle, C.uint64_t(lease), ms(c.Timeout), e)
	})
}

// Lock is held until Close. A paused holder may lose it, so guard each write with Txn.IfHeld.
type Lock struct{ handle *C.blx_lock }

// Lock fails with BLX_ETIMEOUT if another holder keeps the lock.
func (c Client) Lock(name string) (Lock, error) {
	opts := C.blx_lease_opts{size: C.sizeof_blx_lease_opts, timeout_ms: ms(c.Timeout)}
	var handle *C.blx_lock
	err := call(func(e *C.blx_error) C.int {
		return C.blx_lock_acquire(c.handle, text(name), &opts, &handle, e)
	})
	return Lock{handle}, err
}

// Fence is greater than that of all previous holders.
func (l Lock) Fence() uint64 { return uint64(C.blx_lock_fence(l.handle)) }

func (l Lock) Close() { C.blx_lock_free(l.handle) }
