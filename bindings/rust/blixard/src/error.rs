// SPDX-License-Identifier: Apache-2.0
//! Errors, and what they say about a write.
use crate::{raw, sys};
use std::fmt;
use std::os::raw::c_int;

/// The result of a call.
pub type Result<T> = std::result::Result<T, Error>;

/// The kind of an error. A later library may return further codes.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Code(c_int);

macro_rules! define_codes {
    ($($(#[$doc:meta])* $name:ident = $value:expr,)*) => {
        impl Code {
            $($(#[$doc])* pub const $name: Code = Code($value);)*
        }
    };
}
sys::with_codes!(define_codes);

impl fmt::Debug for Code {
    /// Writes the name in C, such as `BLX_ENOENT`.
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        // SAFETY: the name is static, and never NULL.
        f.write_str(&unsafe { raw::text(sys::blx_err_name(self.0)) })
    }
}

/// Whether a write that failed can have been applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The call was not a write.
    None,
    /// The write was not applied, and never will be.
    NotApplied,
    /// The write may have been applied, or may still be applied.
    Unknown,
}

/// A failed call.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Error {
    /// Decide by this, and not by the message.
    pub code: Code,
    /// Check this before you repeat a write.
    pub outcome: Outcome,
    /// After a conflict: the current revision.
    pub revision: u64,
    /// One line for people.
    pub message: String,
}

impl Error {
    /// Whether the same call may succeed later. Check `outcome` before you repeat a write.
    pub fn is_temporary(&self) -> bool {
        // SAFETY: the function takes any number.
        unsafe { sys::blx_err_is_temporary(self.code.0) != 0 }
    }

    /// An error that was found before anything was sent.
    pub(crate) fn local(code: Code, message: String) -> Error {
        Error { code, outcome: Outcome::None, revision: 0, message }
    }

    /// The same for a write.
    pub(crate) fn not_applied(self) -> Error {
        Error { outcome: Outcome::NotApplied, ..self }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for Error {}

/// Calls a function that takes a `blx_error`.
pub(crate) fn call(function: impl FnOnce(*mut sys::blx_error) -> c_int) -> Result<()> {
    let mut error = sys::blx_error::default();
    let code = function(&mut error);
    if code >= 0 {
        return Ok(());
    }
    let outcome = match error.outcome {
        sys::BLX_OUTCOME_NONE => Outcome::None,
        sys::BLX_OUTCOME_NOT_APPLIED => Outcome::NotApplied,
        _ => Outcome::Unknown,
    };
    let message = if error.message[0] == 0 {
        // SAFETY: the function takes any number.
        unsafe { sys::blx_strerror(code) }
    } else {
        error.message.as_ptr()
    };
    // SAFETY: both texts end with a NUL.
    let message = unsafe { raw::text(message) };
    Err(Error { code: Code(code), outcome, revision: error.revision, message })
}
