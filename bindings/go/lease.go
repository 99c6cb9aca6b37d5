// SPDX-License-Identifier: Apache-2.0

package blixard

// #include <blixard/blixard-client.h>
import "C"

import (
	"context"
	"errors"
	"time"
	"unsafe"
)

// Grant returns the id of a new lease, which the caller renews.
func (c Client) Grant(ttl time.Duration) (uint64, error) {
	return c.write(func(ret *C.uint64_t, e *C.blx_error) C.int {
		return C.blx_lease_grant(c.pointer(), ms(ttl), nil, ms(c.Timeout), ret, e)
	})
}

// Renew fails with ErrNotFound if the lease has ended.
func (c Client) Renew(lease uint64) error {
	return c.request(OutcomeNone, func(e *C.blx_error) C.int {
		return C.blx_lease_renew(c.pointer(), C.uint64_t(lease), ms(c.Timeout), e)
	})
}

// Revoke ends a lease, and removes its values.
func (c Client) Revoke(lease uint64) error {
	return c.request(OutcomeNotApplied, func(e *C.blx_error) C.int {
		return C.blx_lease_revoke(c.pointer(), C.uint64_t(lease), ms(c.Timeout), e)
	})
}

// Lock is a lock or a won election, and is held until Close. A paused holder may lose it, so guard
// each write with Txn.IfHeld.
type Lock struct {
	handle *handle
	path   string
	fence  uint64
}

// LockOptions are those of LockWith and Elect.
type LockOptions struct {
	TTL    time.Duration // another holder takes over this long after this one has died; 0: 10 s
	Holder string        // describes the holder, for people
	Fair   bool          // wait in the cluster's queue
}

// Lock fails with ErrTimeout if another holder keeps the lock.
func (c Client) Lock(name string) (Lock, error) {
	if c.Timeout == 0 {
		c.Timeout = C.BLX_TIMEOUT_DEFAULT_MS * time.Millisecond
	}
	return c.LockContext(context.Background(), name)
}

// LockContext waits for the lock until the context ends, or for Client.Timeout if that is set. A
// canceled wait never keeps the lock. The context has no effect on a lock that was acquired.
func (c Client) LockContext(ctx context.Context, name string) (Lock, error) {
	return c.LockWith(ctx, name, LockOptions{})
}

// LockWith is LockContext with options.
func (c Client) LockWith(ctx context.Context, name string, options LockOptions) (Lock, error) {
	return c.acquire(ctx, options, func(opts *C.blx_lease_opts, ret **C.blx_lock, e *C.blx_error) C.int {
		return C.blx_lock_acquire(c.pointer(), text(name), opts, ret, e)
	})
}

// Elect waits to win an election, as LockWith waits for a lock. Elected then returns data.
func (c Client) Elect(ctx context.Context, name string, data []byte, options LockOptions) (Lock, error) {
	return c.acquire(ctx, options, func(opts *C.blx_lease_opts, ret **C.blx_lock, e *C.blx_error) C.int {
		return C.blx_elect(c.pointer(), text(name), start(data), size(data), opts, ret, e)
	})
}

// Elected reads the data of the winner. ErrNotFound: nobody is elected.
func (c Client) Elected(ctx context.Context, name string) (Value, error) {
	value, err := c.GetContext(ctx, "/:elections/"+name) // blx_elected() has no local read
	if errors.Is(err, ErrNoValue) {                      // there are only waiters
		err = newError(C.BLX_ENOENT, OutcomeNone, name+": nobody is elected")
	}
	return value, err
}

func (c Client) acquire(ctx context.Context, options LockOptions,
	function func(*C.blx_lease_opts, **C.blx_lock, *C.blx_error) C.int) (held Lock, err error) {
	if c.Timeout == 0 {
		c.Timeout = Forever
	}
	err = withTexts(OutcomeNotApplied, []string{options.Holder}, func(holder []*C.char) error {
		return c.handle.withStopFd(ctx, OutcomeNotApplied, func(stop C.int) error {
			opts := C.blx_lease_opts{size: C.sizeof_blx_lease_opts, timeout_ms: ms(c.Timeout), stop_fd: stop,
				ttl_ms: ms(options.TTL), holder: holder[0], flags: flagIf(options.Fair, C.BLX_LOCK_FAIR)}
			var lock *C.blx_lock
			if err := call(func(e *C.blx_error) C.int { return function(&opts, &lock, e) }); err != nil {
				return err
			}
			held = Lock{newHandle("lock", unsafe.Pointer(lock), c.handle, func() { C.blx_lock_free(lock) }),
				C.GoString(C.blx_lock_path(lock)), uint64(C.blx_lock_fence(lock))}
			return nil
		})
	})
	return held, err
}

func (l Lock) pointer() *C.blx_lock { return (*C.blx_lock)(l.handle.pointer) }

// Fence is greater than that of all previous holders.
func (l Lock) Fence() uint64 { return l.fence }

// Path is that of the lock's value.
func (l Lock) Path() string { return l.path }

// Left says how long the lock can be relied on without a renewal. 0: it is lost or closed.
func (l Lock) Left() (left time.Duration) {
	_ = l.handle.hold(OutcomeNone, func() error {
		left = time.Duration(C.blx_lock_left_ms(l.pointer())) * time.Millisecond
		return nil
	})
	return left
}

// WaitLost returns nil when the lock is lost, and ErrClosed when it is closed.
func (l Lock) WaitLost(ctx context.Context) error {
	return l.handle.hold(OutcomeNone, func() error {
		isLost := func() bool { return C.blx_lock_left_ms(l.pointer()) == 0 }
		return l.handle.waitUntil(ctx, C.blx_lock_fd(l.pointer()), isLost)
	})
}

// Close releases the lock.
func (l Lock) Close() { l.handle.close() }
