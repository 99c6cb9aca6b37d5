// SPDX-License-Identifier: Apache-2.0

package blixard

// #include <blixard/blixard-client.h>
import "C"

import "sync"

// Txn is a transaction. The methods are those of blixard/txn.h. Commit returns the first error of
// any of them.
type Txn struct{ steps *steps }

// steps records the calls. Each commit builds its own blx_txn from them.
type steps struct {
	mutex    sync.Mutex
	calls    []func(*C.blx_txn)
	isClosed bool
}

// NewTxn creates an empty transaction.
func NewTxn() (Txn, error) { return Txn{&steps{}}, nil }

// Close makes later commits fail. A transaction holds only memory of Go, so Close is optional.
func (t Txn) Close() { t.change(func(s *steps) { s.calls, s.isClosed = nil, true }) }

func (t Txn) change(edit func(*steps)) {
	if t.steps != nil {
		t.steps.mutex.Lock()
		defer t.steps.mutex.Unlock()
		edit(t.steps)
	}
}

func (t Txn) add(step func(*C.blx_txn)) { t.change(func(s *steps) { s.calls = append(s.calls, step) }) }

func (t Txn) IfAbsent(path string) { t.add(func(x *C.blx_txn) { C.blx_txn_if_absent(x, text(path)) }) }
func (t Txn) IfExists(path string) { t.add(func(x *C.blx_txn) { C.blx_txn_if_exists(x, text(path)) }) }
func (t Txn) Delete(path string)   { t.add(func(x *C.blx_txn) { C.blx_txn_delete(x, text(path)) }) }
func (t Txn) DeleteTree(path string) {
	t.add(func(x *C.blx_txn) { C.blx_txn_delete_tree(x, text(path)) })
}
func (t Txn) Get(path string) { t.add(func(x *C.blx_txn) { C.blx_txn_get(x, text(path)) }) }
func (t Txn) Else()           { t.add(func(x *C.blx_txn) { C.blx_txn_else(x) }) }

// IfHeld guards that this holder still has the lock. The guard fails after Lock.Close.
func (t Txn) IfHeld(lock Lock) {
	if lock.handle == nil {
		t.add(func(x *C.blx_txn) { C.blx_txn_if_held(x, nil) }) // the commit fails with ErrInvalid
		return
	}
	t.IfRevision(lock.path, lock.fence)
}

func (t Txn) IfRevision(path string, revision uint64) {
	t.add(func(x *C.blx_txn) { C.blx_txn_if_revision(x, text(path), C.uint64_t(revision)) })
}

func (t Txn) IfValue(path string, b []byte) {
	b = append([]byte(nil), b...)
	t.add(func(x *C.blx_txn) { C.blx_txn_if_value(x, text(path), start(b), size(b)) })
}

func (t Txn) Put(path string, b []byte) {
	b = append([]byte(nil), b...)
	t.add(func(x *C.blx_txn) { C.blx_txn_put(x, text(path), start(b), size(b)) })
}

// build returns a blx_txn that the caller frees.
func (t Txn) build() (txn *C.blx_txn, err error) {
	err = newError(C.BLX_EINVAL, OutcomeNotApplied, "the transaction is not one of NewTxn")
	t.change(func(s *steps) {
		if s.isClosed {
			err = closedError("transaction", OutcomeNotApplied)
		} else if code := C.blx_txn_create(&txn); code < 0 {
			err = newError(code, OutcomeNotApplied, "")
		} else {
			err = nil
			for _, step := range s.calls {
				step(txn)
			}
		}
	})
	return txn, err
}

// TxnResult is the result of a commit.
type TxnResult struct {
	Succeeded bool // false: the else-branch was applied
	Revision  uint64
	Read      [][]byte // for each operation applied: what it has read, or nil
	Existed   []bool   // likewise: whether the path of a Put, Delete or Get had a value
}

// Commit fails with ErrConflict if a guard does not hold and there is no else-branch.
func (c Client) Commit(t Txn) (TxnResult, error) {
	txn, err := t.build()
	if err != nil {
		return TxnResult{}, err
	}
	defer C.blx_txn_free(txn)
	var r *C.blx_txn_result
	if err := c.request(OutcomeNotApplied, func(e *C.blx_error) C.int {
		return C.blx_txn_commit(c.pointer(), txn, c.writeOpts(), &r, e)
	}); err != nil {
		return TxnResult{}, err
	}
	defer C.blx_txn_result_free(r)
	count := C.blx_txn_result_count(r)
	read, existed := make([][]byte, count), make([]bool, count)
	for i := range read {
		op := C.blx_txn_op_result{size: C.sizeof_blx_txn_op_result}
		C.blx_txn_result_at(r, C.size_t(i), &op) // i is in range
		read[i], existed[i] = copyIf(op.value != nil, op.value, op.value_len), op.existed == 1
	}
	return TxnResult{C.blx_txn_result_succeeded(r) != 0, uint64(C.blx_txn_result_revision(r)), read, existed}, nil
}
