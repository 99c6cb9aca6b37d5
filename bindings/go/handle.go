// SPDX-License-Identifier: Apache-2.0

package blixard

// #include <blixard/blixard-client.h>
import "C"

import (
	"context"
	"errors"
	"sync"
	"unsafe"
)

// handle owns a pointer of the library, for all copies of a Client, Watch or Lock. It frees the
// pointer once, after the last call and after its children. nil is the handle of a zero value.
type handle struct {
	what    string
	pointer unsafe.Pointer
	free    func()
	parent  *handle
	closing chan struct{} // closed when close begins, which ends the waits
	once    sync.Once
	calls   sync.WaitGroup

	mutex    sync.Mutex // for children, and orders calls.Add before the close of closing
	children map[*handle]bool
}

// newHandle must be called while the caller holds the parent, if there is one.
func newHandle(what string, pointer unsafe.Pointer, parent *handle, free func()) *handle {
	h := &handle{what: what, pointer: pointer, free: free, parent: parent,
		closing: make(chan struct{}), children: map[*handle]bool{}}
	if parent != nil {
		parent.mutex.Lock()
		defer parent.mutex.Unlock()
		parent.children[h] = true
	}
	return h
}

func (h *handle) isClosing() bool {
	select {
	case <-h.closing:
		return true
	default:
		return false
	}
}

// hold keeps the pointer valid while work runs. unsent is the outcome if work does not run. work
// must not run code of the program, whose Close would wait for it.
func (h *handle) hold(unsent Outcome, work func() error) error {
	if h == nil {
		return newError(C.BLX_EINVAL, unsent, "the handle was never opened")
	}
	h.mutex.Lock()
	if h.isClosing() {
		h.mutex.Unlock()
		return closedError(h.what, unsent)
	}
	h.calls.Add(1)
	h.mutex.Unlock()
	defer h.calls.Done()
	return work()
}

// close returns when the pointer is freed, also if another goroutine does that.
func (h *handle) close() {
	if h == nil {
		return
	}
	h.once.Do(func() {
		h.mutex.Lock()
		close(h.closing)
		h.mutex.Unlock()
		h.calls.Wait()
		for child := h.anyChild(); child != nil; child = h.anyChild() {
			child.close()
		}
		h.free()
		if h.parent != nil {
			h.parent.mutex.Lock()
			defer h.parent.mutex.Unlock()
			delete(h.parent.children, h)
		}
	})
}

func (h *handle) anyChild() *handle {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	for child := range h.children {
		return child
	}
	return nil
}

// ended returns the error of a call that the context or Close has ended, or nil if neither has.
func (h *handle) ended(ctx context.Context, outcome Outcome) error {
	switch {
	case ctx.Err() == context.DeadlineExceeded:
		return newError(C.BLX_ETIMEOUT, outcome, ctx.Err().Error())
	case ctx.Err() != nil:
		return newError(C.BLX_ECANCELED, outcome, ctx.Err().Error())
	case h.isClosing():
		return closedError(h.what, outcome)
	}
	return nil
}

// explain names the context or Close as the cause of a cancellation, and keeps the outcome.
func (h *handle) explain(ctx context.Context, err error) error {
	var failure *Error
	if errors.As(err, &failure) && failure.Code == "BLX_ECANCELED" {
		if cause := h.ended(ctx, failure.Outcome); cause != nil {
			return cause
		}
	}
	return err
}
