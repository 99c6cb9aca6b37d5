// SPDX-License-Identifier: Apache-2.0

package blixard

// #include <blixard/blixard-client.h>
import "C"

import (
	"context"
	"time"
)

// Value is a value as it was read.
type Value struct {
	Data              []byte
	Revision, Version uint64
}

func (c Client) consistency() C.int {
	if c.LocalReads {
		return C.BLX_READ_LOCAL
	}
	return C.BLX_READ_LINEARIZABLE
}

// Get reads a value. ErrNotFound: the path does not exist. ErrNoValue: it has only children.
func (c Client) Get(path string) (Value, error) {
	opts := C.blx_read_opts{size: C.sizeof_blx_read_opts, timeout_ms: ms(c.Timeout), consistency: c.consistency()}
	var v *C.blx_value
	if err := c.request(OutcomeNone, func(e *C.blx_error) C.int {
		return C.blx_get(c.pointer(), text(path), &opts, &v, nil, e)
	}); err != nil {
		return Value{}, err
	}
	defer C.blx_value_free(v)
	data := copyIf(true, C.blx_value_data(v), C.blx_value_len(v))
	return Value{data, uint64(C.blx_value_revision(v)), uint64(C.blx_value_version(v))}, nil
}

// Entry is a child of a directory.
type Entry struct {
	Name     string
	Data     []byte // nil: it has only children
	Revision uint64 // of the last write; 0 without a value
}

// List reads the children of a directory.
func (c Client) List(path string) ([]Entry, error) {
	opts := C.blx_list_opts{size: C.sizeof_blx_list_opts, timeout_ms: ms(c.Timeout), consistency: c.consistency()}
	var list *C.blx_list
	if err := c.request(OutcomeNone, func(e *C.blx_error) C.int {
		return C.blx_list_children(c.pointer(), text(path), &opts, &list, e)
	}); err != nil {
		return nil, err
	}
	defer C.blx_list_free(list)
	entries := make([]Entry, C.blx_list_count(list))
	for i := range entries {
		e := C.blx_list_entry{size: C.sizeof_blx_list_entry}
		C.blx_list_at(list, C.size_t(i), &e) // i is in range
		entries[i] = Entry{C.GoString(e.name), copyIf(e.has_value != 0, e.value, e.value_len), uint64(e.revision)}
	}
	return entries, nil
}

func (c Client) writeOpts() *C.blx_write_opts {
	return &C.blx_write_opts{size: C.sizeof_blx_write_opts, timeout_ms: ms(c.Timeout)}
}

// write runs a function that returns a revision or an id.
func (c Client) write(function func(*C.uint64_t, *C.blx_error) C.int) (uint64, error) {
	var n C.uint64_t
	err := c.request(OutcomeNotApplied, func(e *C.blx_error) C.int { return function(&n, e) })
	return uint64(n), err
}

// PutOptions are those of PutWith. Set at most one of Lease and TTL.
type PutOptions struct {
	Lease uint64        // remove the value when this lease ends
	TTL   time.Duration // remove the value after this time
	If    Condition     // the zero value always holds
}

// Condition is that of a single write. For several conditions, use a Txn.
type Condition struct {
	kind     conditionKind
	value    []byte
	revision uint64
}

type conditionKind int

const (
	always conditionKind = iota
	ifAbsent
	ifValue
	ifRevision
)

// IfAbsent makes a write fail with ErrExists if the path has a value.
func IfAbsent() Condition { return Condition{kind: ifAbsent} }

// IfValue makes a write fail with ErrConflict unless the path has this value.
func IfValue(expect []byte) Condition { return Condition{kind: ifValue, value: expect} }

// IfRevision makes a write fail with ErrConflict unless the last write was at this revision. 0: the
// path has no value.
func IfRevision(revision uint64) Condition { return Condition{kind: ifRevision, revision: revision} }

func (c Client) put(path string, data []byte, o PutOptions) (uint64, error) {
	opts := c.writeOpts()
	opts.lease_id, opts.ttl_ms = C.uint64_t(o.Lease), ms(o.TTL)
	if o.TTL < 0 {
		opts.ttl_ms = 1 // which the library refuses; 0 would keep the value for ever
	}
	return c.write(func(ret *C.uint64_t, e *C.blx_error) C.int {
		switch o.If.kind {
		case ifAbsent:
			return C.blx_put_if_absent(c.pointer(), text(path), start(data), size(data), opts, ret, e)
		case ifValue:
			return C.blx_cas(c.pointer(), text(path), start(o.If.value), size(o.If.value), start(data), size(data),
				opts, ret, e)
		case ifRevision:
			return C.blx_cas_revision(c.pointer(), text(path), C.uint64_t(o.If.revision), start(data), size(data),
				opts, ret, e)
		}
		return C.blx_put(c.pointer(), text(path), start(data), size(data), opts, ret, e)
	})
}

// PutWith sets a value that may have both a condition and a lifetime.
func (c Client) PutWith(ctx context.Context, path string, data []byte, options PutOptions) (uint64, error) {
	return cancelable(ctx, c, OutcomeNotApplied, func(c Client) (uint64, error) { return c.put(path, data, options) })
}

// Put sets a value. Like all writes it returns its revision.
func (c Client) Put(path string, data []byte) (uint64, error) { return c.put(path, data, PutOptions{}) }

// PutLeased sets a value that is removed when the lease ends.
func (c Client) PutLeased(path string, data []byte, lease uint64) (uint64, error) {
	return c.put(path, data, PutOptions{Lease: lease})
}

// PutIfAbsent fails with ErrExists if the path has a value.
func (c Client) PutIfAbsent(path string, data []byte) (uint64, error) {
	return c.put(path, data, PutOptions{If: IfAbsent()})
}

// Cas fails with ErrConflict unless the current value equals expect.
func (c Client) Cas(path string, expect, data []byte) (uint64, error) {
	return c.put(path, data, PutOptions{If: IfValue(expect)})
}

// CasRevision fails with ErrConflict unless the last write was at this revision. 0: no value.
func (c Client) CasRevision(path string, revision uint64, data []byte) (uint64, error) {
	return c.put(path, data, PutOptions{If: IfRevision(revision)})
}

func (c Client) delete(path string, flags C.uint32_t) (uint64, error) {
	opts := c.writeOpts()
	opts.flags = flags
	return c.write(func(ret *C.uint64_t, e *C.blx_error) C.int {
		return C.blx_delete(c.pointer(), text(path), opts, ret, e)
	})
}

// Delete removes a value.
func (c Client) Delete(path string) (uint64, error) { return c.delete(path, 0) }

// DeleteTree also removes everything below it.
func (c Client) DeleteTree(path string) (uint64, error) { return c.delete(path, C.BLX_DELETE_TREE) }
