// SPDX-License-Identifier: Apache-2.0

package blixard

// #include <blixard/blixard-client.h>
import "C"

import (
	"context"
	"errors"
	"sync"
	"time"
	"unsafe"
)

// Watch reports changes. If several goroutines wait, one of them gets each event.
type Watch struct {
	handle *handle
	turn   *sync.Mutex // the library allows one call at a time
}

// EventKind says what an event reports.
type EventKind int

const (
	EventPut    EventKind = C.BLX_EVENT_PUT
	EventDelete EventKind = C.BLX_EVENT_DELETE
	// EventSynced follows the present values of WatchOptions.Existing. It has no path.
	EventSynced EventKind = C.BLX_EVENT_SYNCED
	// EventCompacted tells a trigger that changes were discarded. It has no path. An EventPut
	// follows for each value that may have changed.
	EventCompacted EventKind = C.BLX_EVENT_COMPACTED
)

// Event is a change.
type Event struct {
	Path     string
	Data     []byte // nil unless Kind is EventPut
	Revision uint64
	Kind     EventKind
}

func copyEvent(event *C.blx_event) Event {
	data := copyIf(event.kind == C.BLX_EVENT_PUT, event.value, event.value_len)
	return Event{C.GoString(event.path), data, uint64(event.revision), EventKind(event.kind)}
}

// WatchOptions are those of WatchWith. Set at most one.
type WatchOptions struct {
	From     uint64 // the first revision to report; 0: the changes after the call
	Existing bool   // begin with an EventPut for each present value, and then EventSynced
}

// Watch reports the changes from a revision on; 0: those after the call.
func (c Client) Watch(pattern string, from uint64) (Watch, error) {
	return c.WatchContext(context.Background(), pattern, from)
}

// WatchContext is Watch with a context, which applies to the opening only.
func (c Client) WatchContext(ctx context.Context, pattern string, from uint64) (Watch, error) {
	return c.WatchWith(ctx, pattern, WatchOptions{From: from})
}

// WatchWith is WatchContext with options.
func (c Client) WatchWith(ctx context.Context, pattern string, options WatchOptions) (Watch, error) {
	return cancelable(ctx, c, OutcomeNone, func(c Client) (w Watch, err error) {
		opts := C.blx_watch_opts{size: C.sizeof_blx_watch_opts, timeout_ms: ms(c.Timeout),
			from_revision: C.uint64_t(options.From), flags: flagIf(options.Existing, C.BLX_WATCH_INITIAL)}
		err = c.request(OutcomeNone, func(e *C.blx_error) C.int {
			var watch *C.blx_watch
			code := C.blx_watch_open(c.pointer(), text(pattern), &opts, &watch, e)
			if code == 0 {
				free := func() { C.blx_watch_free(watch) }
				w = Watch{newHandle("watch", unsafe.Pointer(watch), c.handle, free), &sync.Mutex{}}
			}
			return code
		})
		return w, err
	})
}

func (w Watch) pointer() *C.blx_watch { return (*C.blx_watch)(w.handle.pointer) }

// take returns the next event without a wait.
func (w Watch) take() (taken Event, err error) {
	err = w.handle.hold(OutcomeNone, func() error {
		w.turn.Lock()
		defer w.turn.Unlock()
		return call(func(e *C.blx_error) C.int {
			event := C.blx_event{size: C.sizeof_blx_event}
			code := C.blx_watch_next(w.pointer(), 0, &event, e)
			if code == 0 && event.kind == C.BLX_EVENT_COMPACTED {
				return C.BLX_ECOMPACTED
			} else if code == 0 {
				taken = copyEvent(&event)
			}
			return code
		})
	})
	return taken, err
}

// Next fails with ErrTimeout if there is no change yet. Any other error ends the watch.
func (w Watch) Next(timeout time.Duration) (Event, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	event, err := w.NextContext(ctx)
	if errors.Is(err, ErrTimeout) {
		return w.take() // the library's message says if the member is unreachable
	}
	return event, err
}

// NextContext waits for a change until the context ends. The watch then continues, and loses none.
func (w Watch) NextContext(ctx context.Context) (event Event, err error) {
	if failure := w.handle.hold(OutcomeNone, func() error {
		w.turn.Lock()
		fd := C.blx_watch_fd(w.pointer())
		w.turn.Unlock()
		return w.handle.waitUntil(ctx, fd, func() bool {
			event, err = w.take()
			return !errors.Is(err, ErrTimeout)
		})
	}); failure != nil {
		return Event{}, failure
	}
	return event, err
}

// Close ends the watch, and the calls that wait for its events.
func (w Watch) Close() { w.handle.close() }
