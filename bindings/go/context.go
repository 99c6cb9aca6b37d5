// SPDX-License-Identifier: Apache-2.0

package blixard

/*
#include <blixard/blixard-client.h>
#include <poll.h>

extern int blixardRunTask(uintptr_t task);

static inline int run_task(blx_client *client, void *task, blx_error *error)
{
	return blixardRunTask((uintptr_t)task);
}

static inline void ignore_end(int code, const blx_error *error, void *task)
{
}

static inline int start_task(blx_client *client, uintptr_t task, blx_op **op, blx_error *error)
{
	return blx_async(client, run_task, ignore_end, (void *)task, op, error);
}

// It also returns after a signal.
static inline void wait_for_either(int fd, int stop_fd)
{
	struct pollfd fds[] = {{fd, POLLIN, 0}, {stop_fd, POLLIN, 0}};

	(void)poll(fds, 2, -1);
}
*/
import "C"

import (
	"context"
	"os"
	"runtime/cgo"
	"time"
)

//export blixardRunTask
func blixardRunTask(task C.uintptr_t) C.int {
	cgo.Handle(task).Value().(func())()
	return 0
}

// cancelable runs a blocking call on a thread of the library, where blx_op_cancel() can end it.
// unsent is its outcome if it never begins.
func cancelable[T any](ctx context.Context, c Client, unsent Outcome, work func(Client) (T, error)) (T, error) {
	if ctx.Done() == nil {
		return work(c)
	}
	var result T
	err := c.handle.hold(unsent, func() error {
		select {
		case c.tasks <- struct{}{}:
			defer func() { <-c.tasks }()
		case <-ctx.Done():
		case <-c.handle.closing:
		}
		if err := c.handle.ended(ctx, unsent); err != nil {
			return err
		}
		if deadline, ok := ctx.Deadline(); ok && c.Timeout == 0 {
			// The context ends the call. These calls do not accept Forever.
			if c.Timeout = time.Until(deadline); c.Timeout > 24*time.Hour {
				c.Timeout = 24 * time.Hour
			}
			c.Timeout += time.Second
		}
		return c.runTask(ctx, unsent, func() (err error) {
			result, err = work(c)
			return err
		})
	})
	return result, err
}

// runTask returns when work has returned. The caller holds the client.
func (c Client) runTask(ctx context.Context, unsent Outcome, work func() error) error {
	done := make(chan error, 1)
	task := cgo.NewHandle(func() { done <- work() })
	defer task.Delete()
	var op *C.blx_op
	if err := call(func(e *C.blx_error) C.int { return C.start_task(c.pointer(), C.uintptr_t(task), &op, e) }); err != nil {
		err.(*Error).Outcome = unsent
		return err
	}
	defer C.blx_op_free(op)
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
	case <-c.handle.closing:
	}
	C.blx_op_cancel(op)
	return c.handle.explain(ctx, <-done)
}

// withStopFd holds the handle, and runs work with a descriptor that becomes readable when the
// context ends or Close begins.
func (h *handle) withStopFd(ctx context.Context, unsent Outcome, work func(fd C.int) error) error {
	return h.hold(unsent, func() error {
		if err := h.ended(ctx, unsent); err != nil {
			return err
		}
		reader, writer, err := os.Pipe()
		if err != nil {
			return newError(C.BLX_EBUSY, unsent, err.Error())
		}
		defer reader.Close()
		done := make(chan struct{})
		defer close(done)
		go func() {
			defer writer.Close()
			select {
			case <-ctx.Done():
			case <-h.closing:
			case <-done:
				return
			}
			_, _ = writer.Write([]byte{0}) // it fails only if the work has ended
		}()
		return h.explain(ctx, work(C.int(reader.Fd())))
	})
}

// waitUntil asks isOver each time that the handle's descriptor is readable, until the context ends
// or Close begins. The caller holds the handle.
func (h *handle) waitUntil(ctx context.Context, fd C.int, isOver func() bool) error {
	if fd < 0 {
		return newError(fd, OutcomeNone, "")
	}
	if ctx.Err() == nil && isOver() {
		return nil
	}
	return h.withStopFd(ctx, OutcomeNone, func(stop C.int) (err error) {
		for ; err == nil; err = h.ended(ctx, OutcomeNone) {
			if C.wait_for_either(fd, stop); isOver() {
				return nil
			}
		}
		return err
	})
}

// GetContext is Get with a context.
func (c Client) GetContext(ctx context.Context, path string) (Value, error) {
	return cancelable(ctx, c, OutcomeNone, func(c Client) (Value, error) { return c.Get(path) })
}

// ListContext is List with a context.
func (c Client) ListContext(ctx context.Context, path string) ([]Entry, error) {
	return cancelable(ctx, c, OutcomeNone, func(c Client) ([]Entry, error) { return c.List(path) })
}

// PutContext is Put with a context.
func (c Client) PutContext(ctx context.Context, path string, data []byte) (uint64, error) {
	return cancelable(ctx, c, OutcomeNotApplied, func(c Client) (uint64, error) { return c.Put(path, data) })
}

// PutLeasedContext is PutLeased with a context.
func (c Client) PutLeasedContext(ctx context.Context, path string, data []byte, lease uint64) (uint64, error) {
	return cancelable(ctx, c, OutcomeNotApplied, func(c Client) (uint64, error) { return c.PutLeased(path, data, lease) })
}

// PutIfAbsentContext is PutIfAbsent with a context.
func (c Client) PutIfAbsentContext(ctx context.Context, path string, data []byte) (uint64, error) {
	return cancelable(ctx, c, OutcomeNotApplied, func(c Client) (uint64, error) { return c.PutIfAbsent(path, data) })
}

// CasContext is Cas with a context.
func (c Client) CasContext(ctx context.Context, path string, expect, data []byte) (uint64, error) {
	return cancelable(ctx, c, OutcomeNotApplied, func(c Client) (uint64, error) { return c.Cas(path, expect, data) })
}

// CasRevisionContext is CasRevision with a context.
func (c Client) CasRevisionContext(ctx context.Context, path string, revision uint64, data []byte) (uint64, error) {
	return cancelable(ctx, c, OutcomeNotApplied, func(c Client) (uint64, error) { return c.CasRevision(path, revision, data) })
}

// DeleteContext is Delete with a context.
func (c Client) DeleteContext(ctx context.Context, path string) (uint64, error) {
	return cancelable(ctx, c, OutcomeNotApplied, func(c Client) (uint64, error) { return c.Delete(path) })
}

// DeleteTreeContext is DeleteTree with a context.
func (c Client) DeleteTreeContext(ctx context.Context, path string) (uint64, error) {
	return cancelable(ctx, c, OutcomeNotApplied, func(c Client) (uint64, error) { return c.DeleteTree(path) })
}

// CommitContext is Commit with a context.
func (c Client) CommitContext(ctx context.Context, t Txn) (TxnResult, error) {
	return cancelable(ctx, c, OutcomeNotApplied, func(c Client) (TxnResult, error) { return c.Commit(t) })
}

// GrantContext is Grant with a context.
func (c Client) GrantContext(ctx context.Context, ttl time.Duration) (uint64, error) {
	return cancelable(ctx, c, OutcomeNotApplied, func(c Client) (uint64, error) { return c.Grant(ttl) })
}

// RenewContext is Renew with a context.
func (c Client) RenewContext(ctx context.Context, lease uint64) error {
	_, err := cancelable(ctx, c, OutcomeNone, func(c Client) (any, error) { return nil, c.Renew(lease) })
	return err
}

// RevokeContext is Revoke with a context.
func (c Client) RevokeContext(ctx context.Context, lease uint64) error {
	_, err := cancelable(ctx, c, OutcomeNotApplied, func(c Client) (any, error) { return nil, c.Revoke(lease) })
	return err
}
