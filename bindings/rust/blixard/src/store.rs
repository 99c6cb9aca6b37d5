// SPDX-License-Identifier: Apache-2.0
//! Reads and single writes.
use crate::error::{call, Error, Result};
use crate::raw::{self, Owned, Text};
use crate::{sys, Client, LeaseId};
use std::fmt;
use std::os::raw::{c_char, c_int};
use std::time::Duration;

/// A value as it was read. It dereferences to its bytes, which clones share.
pub struct Value(pub(crate) Owned<sys::blx_value>);

// SAFETY, for all calls: the value holds a reference, and is immutable.
impl Value {
    /// The revision of the last write.
    pub fn revision(&self) -> u64 {
        unsafe { sys::blx_value_revision(self.0.ptr()) }
    }

    /// The revision that created the path.
    pub fn create_revision(&self) -> u64 {
        unsafe { sys::blx_value_create_revision(self.0.ptr()) }
    }

    /// How often the value was written.
    pub fn version(&self) -> u64 {
        unsafe { sys::blx_value_version(self.0.ptr()) }
    }
}

impl std::ops::Deref for Value {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        // SAFETY: the bytes are valid while the reference is held.
        unsafe { raw::bytes(sys::blx_value_data(self.0.ptr()), sys::blx_value_len(self.0.ptr())) }
    }
}

impl Clone for Value {
    fn clone(&self) -> Value {
        // SAFETY: the clone owns the new reference.
        Value(unsafe { Owned::take(sys::blx_value_ref(self.0.ptr())) })
    }
}

impl fmt::Debug for Value {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        write!(f, "\"{}\" at revision {}", self.escape_ascii(), self.revision())
    }
}

/// A child of a directory.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Entry {
    /// Escaped as in a path.
    pub name: String,
    /// `None`: the child has only children.
    pub value: Option<Vec<u8>>,
    /// The revision of the last write; 0 without a value.
    pub revision: u64,
    /// Whether anything is below the child.
    pub has_children: bool,
}

// SAFETY, for all calls: the library borrows its arguments only until it returns.
impl Client {
    pub(crate) fn read_opts(&self) -> sys::blx_read_opts {
        let consistency = self.consistency as c_int;
        sys::blx_read_opts { timeout_ms: self.timeout_ms, consistency, ..Default::default() }
    }

    pub(crate) fn write_opts(&self) -> sys::blx_write_opts {
        sys::blx_write_opts { timeout_ms: self.timeout_ms, ..Default::default() }
    }

    /// Reads a value. `ENOENT`: the path does not exist. `ENOVALUE`: it has only children.
    pub fn get(&self, path: &str) -> Result<Value> {
        let (path, opts, info) = (Text::new(path)?, self.read_opts(), std::ptr::null_mut());
        unsafe {
            Owned::make(|ret, e| sys::blx_get(self.as_ptr(), path.ptr(), &opts, ret, info, e))
        }
        .map(Value)
    }

    /// Returns the children of a directory, ordered by name, and the revision that they show. A
    /// watch that starts after this revision misses no change; with shards see blixard/watch.h.
    pub fn list(&self, path: &str) -> Result<(Vec<Entry>, u64)> {
        let (path, timeout_ms, consistency) =
            (Text::new(path)?, self.timeout_ms, self.consistency as c_int);
        let opts = sys::blx_list_opts { timeout_ms, consistency, ..Default::default() };
        let list = unsafe {
            Owned::make(|ret, e| sys::blx_list_children(self.as_ptr(), path.ptr(), &opts, ret, e))?
        };
        let entries = (0..unsafe { sys::blx_list_count(list.ptr()) }).map(|i| unsafe {
            let mut entry = sys::blx_list_entry::default();
            call(|_| sys::blx_list_at(list.ptr(), i, &mut entry))?;
            let value = raw::bytes(entry.value, entry.value_len);
            Ok(Entry {
                name: raw::text(entry.name),
                value: (entry.has_value != 0).then(|| value.to_vec()),
                revision: entry.revision,
                has_children: entry.has_children != 0,
            })
        });
        Ok((entries.collect::<Result<_>>()?, unsafe { sys::blx_list_revision(list.ptr()) }))
    }

    fn write(
        &self,
        path: &str,
        function: impl FnOnce(*const c_char, *mut u64, *mut sys::blx_error) -> c_int,
    ) -> Result<u64> {
        let (path, mut revision) = (Text::new(path).map_err(Error::not_applied)?, 0);
        call(|error| function(path.ptr(), &mut revision, error))?;
        Ok(revision)
    }

    fn put_with(&self, path: &str, value: &[u8], opts: &sys::blx_write_opts) -> Result<u64> {
        self.write(path, |path, ret, e| unsafe {
            sys::blx_put(self.as_ptr(), path, value.as_ptr().cast(), value.len(), opts, ret, e)
        })
    }

    /// Sets a value. Like all writes, it returns its revision once a majority has it on disk.
    pub fn put(&self, path: &str, value: impl AsRef<[u8]>) -> Result<u64> {
        self.put_with(path, value.as_ref(), &self.write_opts())
    }

    /// Sets a value that is removed when the lease ends. `ENOENT`: the lease has ended.
    pub fn put_leased(&self, path: &str, value: impl AsRef<[u8]>, lease: LeaseId) -> Result<u64> {
        let opts = sys::blx_write_opts { lease_id: lease.get(), ..self.write_opts() };
        self.put_with(path, value.as_ref(), &opts)
    }

    /// Sets a value that is removed after `ttl`.
    pub fn put_expiring(&self, path: &str, value: impl AsRef<[u8]>, ttl: Duration) -> Result<u64> {
        let opts =
            sys::blx_write_opts { ttl_ms: raw::ms_or_default(Some(ttl)), ..self.write_opts() };
        self.put_with(path, value.as_ref(), &opts)
    }

    /// Sets the value if the path has none. `EEXIST`: it has one.
    pub fn put_if_absent(&self, path: &str, value: impl AsRef<[u8]>) -> Result<u64> {
        let (value, opts) = (value.as_ref(), self.write_opts());
        let (data, len) = (value.as_ptr().cast(), value.len());
        self.write(path, |path, ret, e| unsafe {
            sys::blx_put_if_absent(self.as_ptr(), path, data, len, &opts, ret, e)
        })
    }

    /// Sets the value if the current one equals `expect`. `ECONFLICT`: it differs or is absent.
    pub fn cas(
        &self,
        path: &str,
        expect: impl AsRef<[u8]>,
        value: impl AsRef<[u8]>,
    ) -> Result<u64> {
        let (old, new, opts) = (expect.as_ref(), value.as_ref(), self.write_opts());
        let (old_data, data) = (old.as_ptr().cast(), new.as_ptr().cast());
        self.write(path, |path, ret, e| unsafe {
            sys::blx_cas(self.as_ptr(), path, old_data, old.len(), data, new.len(), &opts, ret, e)
        })
    }

    /// Sets the value if its last write was at `revision`; 0: if it is absent. `ECONFLICT`.
    pub fn cas_revision(&self, path: &str, revision: u64, value: impl AsRef<[u8]>) -> Result<u64> {
        let (value, opts) = (value.as_ref(), self.write_opts());
        let (data, len) = (value.as_ptr().cast(), value.len());
        self.write(path, |path, ret, e| unsafe {
            sys::blx_cas_revision(self.as_ptr(), path, revision, data, len, &opts, ret, e)
        })
    }

    fn delete_with(&self, path: &str, flags: u32) -> Result<u64> {
        let opts = sys::blx_write_opts { flags, ..self.write_opts() };
        self.write(path, |path, ret, e| unsafe {
            sys::blx_delete(self.as_ptr(), path, &opts, ret, e)
        })
    }

    /// Removes the value, and keeps what is below it. `ENOENT`: there is none.
    pub fn delete(&self, path: &str) -> Result<u64> {
        self.delete_with(path, 0)
    }

    /// Removes the value and everything below it. `ENOENT`: there is nothing.
    pub fn delete_tree(&self, path: &str) -> Result<u64> {
        self.delete_with(path, sys::BLX_DELETE_TREE)
    }
}
