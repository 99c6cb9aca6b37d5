// SPDX-License-Identifier: Apache-2.0

package blixard

// #include <blixard/blixard-client.h>
import "C"

import (
	"context"
	"errors"
)

// Outcome says whether a write that failed can have been applied.
type Outcome int

const (
	OutcomeNone       Outcome = C.BLX_OUTCOME_NONE
	OutcomeNotApplied Outcome = C.BLX_OUTCOME_NOT_APPLIED
	OutcomeUnknown    Outcome = C.BLX_OUTCOME_UNKNOWN
)

// Error is a failed call. Compare it by errors.Is with the Err variables of this package.
type Error struct {
	Code     string // such as "BLX_ENOENT"
	Outcome  Outcome
	Revision uint64 // after a conflict: the current revision
	Message  string

	isTemporary, isClosed bool
}

// sentinel is a code of the library. It matches each *Error with that code.
type sentinel int

func (s sentinel) Error() string { return C.GoString(C.blx_strerror(C.int(s))) }
func (s sentinel) name() string  { return C.GoString(C.blx_err_name(C.int(s))) }

// The targets of errors.Is. Error.Code tells the rarer codes apart.
var (
	ErrInvalid     error = sentinel(C.BLX_EINVAL)
	ErrNotFound    error = sentinel(C.BLX_ENOENT)
	ErrNoValue     error = sentinel(C.BLX_ENOVALUE) // the path has only children
	ErrExists      error = sentinel(C.BLX_EEXIST)
	ErrConflict    error = sentinel(C.BLX_ECONFLICT) // a guard did not hold
	ErrNoQuorum    error = sentinel(C.BLX_ENOQUORUM)
	ErrTimeout     error = sentinel(C.BLX_ETIMEOUT)
	ErrBusy        error = sentinel(C.BLX_EBUSY)
	ErrTooBig      error = sentinel(C.BLX_ETOOBIG)
	ErrPermission  error = sentinel(C.BLX_EPERM)
	ErrUnavailable error = sentinel(C.BLX_EUNAVAILABLE)
	ErrConnect     error = sentinel(C.BLX_ECONNECT)
	ErrCompacted   error = sentinel(C.BLX_ECOMPACTED) // a watch has missed changes
	ErrQuota       error = sentinel(C.BLX_EQUOTA)
	ErrReadOnly    error = sentinel(C.BLX_EREADONLY)

	// ErrClosed means that Close came before the call or ended it. Its Code is "BLX_ECANCELED".
	ErrClosed = errors.New("the handle is closed")
)

func (e *Error) Error() string { return e.Message }

// Is also makes a canceled call match context.Canceled, and a timeout context.DeadlineExceeded.
func (e *Error) Is(target error) bool {
	switch target {
	case ErrClosed:
		return e.isClosed
	case context.Canceled:
		return !e.isClosed && e.Code == "BLX_ECANCELED"
	case context.DeadlineExceeded:
		target = ErrTimeout
	}
	code, ok := target.(sentinel)
	return ok && e.Code == code.name()
}

// Temporary says whether the same call may succeed later. Check Outcome before you repeat a write.
func (e *Error) Temporary() bool { return e.isTemporary }

func newError(code C.int, outcome Outcome, message string) *Error {
	if message == "" {
		message = sentinel(code).Error()
	}
	return &Error{Code: sentinel(code).name(), Outcome: outcome, Message: message,
		isTemporary: C.blx_err_is_temporary(code) != 0}
}

func closedError(what string, outcome Outcome) error {
	err := newError(C.BLX_ECANCELED, outcome, "the "+what+" is closed")
	err.isClosed = true
	return err
}

// call runs a function that takes a blx_error.
func call(function func(*C.blx_error) C.int) error {
	report := C.blx_error{size: C.sizeof_blx_error}
	code := function(&report)
	if code >= 0 {
		return nil
	}
	err := newError(code, Outcome(report.outcome), C.GoString(&report.message[0]))
	err.Revision = uint64(report.revision)
	return err
}
