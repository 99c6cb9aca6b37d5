// SPDX-License-Identifier: Apache-2.0
//! Pointers, texts and times on their way to and from C.
use crate::error::{call, Code, Error, Result};
use crate::sys;
use std::ffi::{CStr, CString, OsStr};
use std::os::raw::{c_char, c_int, c_void};
use std::os::unix::ffi::OsStrExt;
use std::ptr::{self, NonNull};
use std::time::Duration;

/// Owns a handle. All types of this crate get `Send` and `Sync` from here, and so from api.json.
pub struct Owned<T: sys::Handle>(NonNull<T>);

// SAFETY: a handle is not bound to the thread that made it.
unsafe impl<T: sys::Handle> Send for Owned<T> {}
// SAFETY: this is what `Shared` promises.
unsafe impl<T: sys::Shared> Sync for Owned<T> {}

impl<T: sys::Handle> Owned<T> {
    /// Calls a function that returns a new handle.
    ///
    /// # Safety
    /// After success the output must be a handle that the caller owns.
    pub unsafe fn make(
        function: impl FnOnce(*mut *mut T, *mut sys::blx_error) -> c_int,
    ) -> Result<Self> {
        unsafe {
            let mut handle = ptr::null_mut();
            call(|error| function(&mut handle, error))?;
            Ok(Self::take(handle))
        }
    }

    /// # Safety
    /// The caller must own the handle.
    pub unsafe fn take(handle: *mut T) -> Self {
        Owned(NonNull::new(handle).expect("libblixard returned no handle"))
    }

    pub fn ptr(&self) -> *mut T {
        self.0.as_ptr()
    }
}

impl<T: sys::Handle> Drop for Owned<T> {
    fn drop(&mut self) {
        // SAFETY: this is the only owner.
        unsafe { T::FREE(self.ptr()) }
    }
}

/// A text for C. It may be NULL.
pub struct Text(Option<CString>);

impl Text {
    pub fn new(text: impl AsRef<OsStr>) -> Result<Text> {
        let text = text.as_ref();
        match CString::new(text.as_bytes()) {
            Ok(text) => Ok(Text(Some(text))),
            Err(_) => Err(Error::local(Code::EINVAL, format!("{text:?} contains a NUL"))),
        }
    }

    pub fn optional(text: Option<impl AsRef<OsStr>>) -> Result<Text> {
        text.map_or(Ok(Text(None)), Text::new)
    }

    pub fn ptr(&self) -> *const c_char {
        self.0.as_ref().map_or(ptr::null(), |text| text.as_ptr())
    }
}

/// Copies a text; NULL gives an empty one. A byte that is not UTF-8 becomes `%XX`, which in a path
/// means the same byte.
///
/// # Safety
/// `text` must be NULL, or end with a NUL.
pub unsafe fn text(text: *const c_char) -> String {
    unsafe {
        let mut rest = if text.is_null() { &[] } else { CStr::from_ptr(text).to_bytes() };
        let mut copy = String::new();
        while let Err(error) = std::str::from_utf8(rest) {
            let (valid, invalid) = rest.split_at(error.valid_up_to());
            copy += &format!("{}%{:02X}", String::from_utf8_lossy(valid), invalid[0]);
            rest = &invalid[1..];
        }
        copy + &String::from_utf8_lossy(rest)
    }
}

/// Calls a function that returns a text, and copies and frees that.
///
/// # Safety
/// After success the output must be a text for `blx_free()`.
pub unsafe fn owned_text(
    function: impl FnOnce(*mut *mut c_char, *mut sys::blx_error) -> c_int,
) -> Result<String> {
    unsafe {
        let mut owned = ptr::null_mut();
        call(|error| function(&mut owned, error))?;
        let copy = text(owned);
        sys::blx_free(owned.cast());
        Ok(copy)
    }
}

/// # Safety
/// `data` must be NULL, or have `len` bytes during `'a`.
pub unsafe fn bytes<'a>(data: *const c_void, len: usize) -> &'a [u8] {
    unsafe {
        if data.is_null() {
            return &[];
        }
        std::slice::from_raw_parts(data.cast(), len)
    }
}

/// Rounds up. `Duration::MAX` is `BLX_FOREVER`.
pub fn ms(time: Duration) -> u32 {
    u32::try_from((time.as_nanos() + 999_999) / 1_000_000).unwrap_or(sys::BLX_FOREVER)
}

/// For arguments in which 0 means the default. So a time of zero becomes 1 ms.
pub fn ms_or_default(time: Option<Duration>) -> u32 {
    time.map_or(0, |time| ms(time).max(1))
}
