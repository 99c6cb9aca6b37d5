// SPDX-License-Identifier: Apache-2.0

package blixard

// #include <blixard/blixard-client.h>
import "C"

import (
	"math"
	"time"
)

func quantity(s string, kind C.int, max C.uint64_t) (uint64, error) {
	var n C.uint64_t
	err := call(func(e *C.blx_error) C.int { return C.blx_parse_quantity(text(s), kind, 0, max, &n, nil, e) })
	return uint64(n), err
}

// ParseDuration reads a duration as the blixard command does: "1h30m", "7d", "5min".
func ParseDuration(s string) (time.Duration, error) {
	n, err := quantity(s, C.BLX_QUANTITY_DURATION, C.uint64_t(Forever/time.Millisecond))
	return time.Duration(n) * time.Millisecond, err
}

// ParseBytes reads a size such as "512M" or "1.5GiB".
func ParseBytes(s string) (uint64, error) { return quantity(s, C.BLX_QUANTITY_BYTES, math.MaxInt64) }

// ParseMilliCPUs reads CPUs such as "0.5" or "500m", in thousandths. A bare integer is in that unit.
func ParseMilliCPUs(s string) (uint64, error) {
	return quantity(s, C.BLX_QUANTITY_MILLICPUS, math.MaxInt64)
}
