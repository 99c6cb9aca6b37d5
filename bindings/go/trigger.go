// SPDX-License-Identifier: Apache-2.0

package blixard

/*
#include <blixard/blixard-client.h>

extern int blixardOnEvent(blx_event *event, uintptr_t handler);

static inline int on_event(const blx_event *event, void *handler)
{
	return blixardOnEvent((blx_event *)event, (uintptr_t)handler);
}

static inline int run_trigger(blx_client *client, const char *name, const char *pattern,
	const blx_trigger_opts *opts, uintptr_t handler, blx_error *error)
{
	return blx_trigger_run(client, name, pattern, opts, on_event, (void *)handler, error);
}
*/
import "C"

import (
	"context"
	"runtime/cgo"
	"time"
)

// TriggerOptions are those of Trigger.
type TriggerOptions struct {
	Existing bool          // a new trigger begins with the present values
	TTL      time.Duration // another consumer takes over this long after this one has died; 0: 10 s
	Wait     time.Duration // how long to wait while another consumer runs; 0: without limit
	Idle     time.Duration // end the run after this time without an event; 0: never
	Holder   string        // describes this consumer, for people
}

//export blixardOnEvent
func blixardOnEvent(event *C.blx_event, handler C.uintptr_t) C.int {
	if cgo.Handle(handler).Value().(func(Event) bool)(copyEvent(event)) {
		return C.BLX_TRIGGER_ACK
	}
	return C.BLX_TRIGGER_FAIL
}

// Trigger calls handle for each change of the pattern at least once, also across restarts. handle
// runs on the calling goroutine, and may use or close the client. If it fails or panics, so does
// Trigger, and the next consumer gets the event again. The end of the context lets handle finish.
// Trigger returns nil only after TriggerOptions.Idle.
func (c Client) Trigger(ctx context.Context, name, pattern string, options TriggerOptions,
	handle func(Event) error) error {
	// The library runs on another goroutine, so that no panic passes through its frames.
	events, handled, failed, ended := make(chan Event), make(chan struct{}, 1), make(chan struct{}), make(chan struct{})
	var result error
	go func() {
		defer close(ended)
		result = c.runTrigger(ctx, name, pattern, options, func(event Event) bool {
			select {
			case events <- event:
			case <-failed:
				return false
			}
			select {
			case <-handled:
				return true
			case <-failed:
			case <-c.handle.closing:
			}
			return false
		})
	}()
	defer func() {
		close(failed)
		<-ended
	}()
	for {
		select {
		case event := <-events:
			if err := handle(event); err != nil {
				return err
			}
			handled <- struct{}{}
		case <-ended:
			return result
		}
	}
}

func (c Client) runTrigger(ctx context.Context, name, pattern string, options TriggerOptions,
	isHandled func(Event) bool) error {
	handler := cgo.NewHandle(isHandled)
	defer handler.Delete()
	return withTexts(OutcomeNone, []string{options.Holder}, func(holder []*C.char) error {
		return c.handle.withStopFd(ctx, OutcomeNone, func(stop C.int) error {
			opts := C.blx_trigger_opts{size: C.sizeof_blx_trigger_opts, stop_fd: stop, holder: holder[0],
				flags: flagIf(options.Existing, C.BLX_WATCH_INITIAL), ttl_ms: ms(options.TTL),
				wait_ms: ms(options.Wait), idle_ms: ms(options.Idle)}
			return call(func(e *C.blx_error) C.int {
				return C.run_trigger(c.pointer(), text(name), text(pattern), &opts, C.uintptr_t(handler), e)
			})
		})
	})
}

// RemoveTrigger forgets what a trigger has not delivered. ErrBusy: a consumer runs.
func (c Client) RemoveTrigger(ctx context.Context, name string) error {
	_, err := cancelable(ctx, c, OutcomeNotApplied, func(c Client) (any, error) {
		return nil, c.request(OutcomeNotApplied, func(e *C.blx_error) C.int {
			return C.blx_trigger_remove(c.pointer(), text(name), ms(c.Timeout), e)
		})
	})
	return err
}
