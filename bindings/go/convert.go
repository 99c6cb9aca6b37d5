// SPDX-License-Identifier: Apache-2.0

package blixard

// #include <blixard/blixard-client.h>
// #include <stdlib.h>
import "C"

import (
	"fmt"
	"math"
	"strings"
	"time"
	"unsafe"
)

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

// withTexts gives work the strings in C's memory, because a struct for C must not point to Go's.
// An empty string becomes NULL, which means the default. So a string with a NUL is refused here.
func withTexts(unsent Outcome, texts []string, work func([]*C.char) error) error {
	copies := make([]*C.char, len(texts))
	for i, s := range texts {
		if strings.IndexByte(s, 0) >= 0 {
			return newError(C.BLX_EINVAL, unsent, fmt.Sprintf("%q contains a NUL", s))
		}
		if s != "" {
			copies[i] = C.CString(s)
			defer C.free(unsafe.Pointer(copies[i]))
		}
	}
	return work(copies)
}

func flagIf(is bool, flag C.uint32_t) C.uint32_t {
	if is {
		return flag
	}
	return 0
}
