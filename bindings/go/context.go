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
	"errors"
	"os"
	"runtime/cgo"
	"time"
)

// Is makes a canceled call match context.Canceled, and a timeout context.DeadlineExceeded.
func (e *Error) Is(target error) bool {
	return target == context.Canceled && e.Code == "BLX_ECANCELED" ||
		target == context.DeadlineExceeded && e.Code == "BLX_ETIMEOUT"
}

// ended is the error of a call that its context has ended.
func ended(ctx context.Context, outcome Outcome) error {
	code := "BLX_ECANCELED"
	if ctx.Err() == context.DeadlineExceeded {
		code = "BLX_ETIMEOUT"
	}
	return &Error{Code: code, Outcome: outcome, Message: ctx.Err().Error()}
}

// explain names the context as the cause of a cancellation, and keeps the outcome.
func explain(ctx context.Context, err error) error {
	var failure *Error
	if ctx.Err() != nil && errors.As(err, &failure) && failure.Code == "BLX_ECANCELED" {
		return ended(ctx, failure.Outcome)
	}
	return err
}

//export blixardRunTask
func blixardRunTask(task C.uintptr_t) C.int {
	cgo.Handle(task).Value().(func())()
	return 0
}

// cancelable runs a blocking call on a thread of the library, where blx_op_cancel() can end it.
// unsent is its outcome if it never begins.
func cancelable[T any](ctx context.Context, c Client, unsent Outcome, work func(Client) (T, error)) (T, error) {
	var result T
	if ctx.Done() == nil || c.tasks == nil {
		return work(c)
	}
	select {
	case c.tasks <- struct{}{}:
		defer func() { <-c.tasks }()
	case <-ctx.Done():
	}
	if ctx.Err() != nil {
		return result, ended(ctx, unsent)
	}
	if deadline, ok := ctx.Deadline(); ok && c.Timeout == 0 {
		// The context ends the call. These calls do not accept Forever.
		if c.Timeout = time.Until(deadline); c.Timeout > 24*time.Hour {
			c.Timeout = 24 * time.Hour
		}
		c.Timeout += time.Second
	}

	done := make(chan error, 1)
	task := cgo.NewHandle(func() {
		var err error
		result, err = work(c)
		done <- err
	})
	defer task.Delete()
	var op *C.blx_op
	if err := call(func(e *C.blx_error) C.int { return C.start_task(c.handle, C.uintptr_t(task), &op, e) }); err != nil {
		err.(*Error).Outcome = unsent
		return result, err
	}
	defer C.blx_op_free(op)
	var err error
	select {
	case err = <-done:
	case <-ctx.Done():
		C.blx_op_cancel(op)
		err = <-done
	}
	return result, explain(ctx, err)
}

// withStopFd runs work with a descriptor that becomes readable when the context ends.
func withStopFd(ctx context.Context, work func(fd C.int) error) error {
	reader, writer, err := os.Pipe()
	if err != nil {
		return err
	}
	defer reader.Close()
	done := make(chan struct{})
	defer close(done)
	go func() {
		defer writer.Close()
		select {
		case <-ctx.Done():
			_, _ = writer.Write([]byte{0}) // it fails only if the work has ended
		case <-done:
		}
	}()
	return work(C.int(reader.Fd()))
}

// waitUntil asks isOver each time that fd is readable, until the context ends.
func waitUntil(ctx context.Context, fd C.int, isOver func() bool) error {
	if fd < 0 {
		return call(func(*C.blx_error) C.int { return fd })
	}
	if ctx.Err() == nil && isOver() {
		return nil
	}
	return withStopFd(ctx, func(stop C.int) error {
		for ctx.Err() == nil {
			if C.wait_for_either(fd, stop); isOver() {
				return nil
			}
		}
		return ended(ctx, OutcomeNone)
	})
}

// LockContext waits for the lock until the context ends, or for Client.Timeout if that is set. A
// canceled wait never keeps the lock. The context has no effect on a lock that was acquired.
func (c Client) LockContext(ctx context.Context, name string) (lock Lock, err error) {
	if ctx.Err() != nil {
		return lock, ended(ctx, OutcomeNotApplied)
	}
	if c.Timeout == 0 {
		c.Timeout = Forever
	}
	err = withStopFd(ctx, func(stop C.int) error {
		opts := C.blx_lease_opts{size: C.sizeof_blx_lease_opts, timeout_ms: ms(c.Timeout), stop_fd: stop}
		return call(func(e *C.blx_error) C.int {
			return C.blx_lock_acquire(c.handle, text(name), &opts, &lock.handle, e)
		})
	})
	return lock, explain(ctx, err)
}

// WaitLost returns nil when the lock is lost. End the context, and let this return, before Close.
func (l Lock) WaitLost(ctx context.Context) error {
	return waitUntil(ctx, C.blx_lock_fd(l.handle), func() bool { return C.blx_lock_left_ms(l.handle) == 0 })
}

// NextContext waits for a change until the context ends. The watch then continues, and loses none.
func (w Watch) NextContext(ctx context.Context) (event Event, err error) {
	if failure := waitUntil(ctx, C.blx_watch_fd(w.handle), func() bool {
		event, err = w.Next(0)
		return !errors.Is(err, context.DeadlineExceeded)
	}); failure != nil {
		return Event{}, failure
	}
	return event, err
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

// WatchContext is Watch with a context, which applies to the opening only.
func (c Client) WatchContext(ctx context.Context, pattern string, from uint64) (Watch, error) {
	return cancelable(ctx, c, OutcomeNone, func(c Client) (Watch, error) { return c.Watch(pattern, from) })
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
