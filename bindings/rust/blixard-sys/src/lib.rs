// SPDX-License-Identifier: Apache-2.0
//! The C interface of libblixard, generated from api.json. The crate `blixard` is the safe form.
//!
//! Make structs with `Default::default()`, which sets their `size`. Do not call the functions that
//! end in `_init` for that: those of a later library write a larger struct.
#![allow(non_camel_case_types, deprecated)]

use std::marker::{PhantomData, PhantomPinned};
use std::os::raw::{c_char, c_int, c_void};

/// An opaque type that one function frees. One thread at a time may use it.
pub trait Handle {
    /// The function that frees it.
    const FREE: unsafe extern "C" fn(*mut Self);
}

/// A handle that several threads may use at once.
///
/// # Safety
/// The header of the type must say so.
pub unsafe trait Shared: Handle {}

include!(concat!(env!("OUT_DIR"), "/api.rs"));
