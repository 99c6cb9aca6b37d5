// SPDX-License-Identifier: Apache-2.0
//! Reads values as people type them, with the spellings of the `blixard` command.
use crate::error::{call, Result};
use crate::raw::Text;
use crate::sys;
use std::os::raw::c_int;
use std::ptr;
use std::time::Duration;

fn quantity(text: &str, kind: c_int) -> Result<u64> {
    let (text, mut value, max) = (Text::new(text)?, 0, i64::MAX as u64);
    // SAFETY: the text and the output outlive the call, and the warning may be NULL.
    call(|e| unsafe {
        sys::blx_parse_quantity(text.ptr(), kind, 0, max, &mut value, ptr::null_mut(), e)
    })?;
    Ok(value)
}

/// Reads a duration such as `1h30m`, `7d` or `1.5s`. Only 0 may lack a unit.
pub fn duration(text: &str) -> Result<Duration> {
    quantity(text, sys::BLX_QUANTITY_DURATION).map(Duration::from_millis)
}

/// Reads a size such as `512M` or `1.5GiB`, in bytes.
pub fn bytes(text: &str) -> Result<u64> {
    quantity(text, sys::BLX_QUANTITY_BYTES)
}

/// Reads CPUs such as `0.5` or `500m`, in thousandths of a CPU. A bare integer is in that unit.
pub fn millicpus(text: &str) -> Result<u64> {
    quantity(text, sys::BLX_QUANTITY_MILLICPUS)
}
