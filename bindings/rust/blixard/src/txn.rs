// SPDX-License-Identifier: Apache-2.0
//! Transactions.
use crate::error::{call, Error, Result};
use crate::raw::{self, Owned, Text};
use crate::{sys, Client, LeaseId, Lock};
use std::os::raw::{c_char, c_int, c_void};

/// Guards, operations and an else-branch, applied at one revision or not at all. It remembers the
/// first error while building, and [`Client::commit`] returns that. It is `Send`, but not `Sync`:
///
/// ```compile_fail
/// fn shared<T: Sync>() {}
/// shared::<blixard::Txn>();
/// ```
pub struct Txn(Result<Owned<sys::blx_txn>>);

/// The result of an operation.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct OpResult {
    /// Whether the path had a value.
    pub existed: bool,
    /// What a get has read.
    pub value: Option<Vec<u8>>,
    /// Of a get: the revision of the value's last write.
    pub revision: u64,
    /// The number of values that a `delete_tree` has removed.
    pub removed: u64,
}

/// The result of a commit.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct TxnResult {
    /// `false`: the else-branch was applied.
    pub succeeded: bool,
    /// The revision of the store after the transaction.
    pub revision: u64,
    /// One for each operation of the branch that was applied.
    pub results: Vec<OpResult>,
}

type WithPath = unsafe extern "C" fn(*mut sys::blx_txn, *const c_char) -> c_int;
type WithValue =
    unsafe extern "C" fn(*mut sys::blx_txn, *const c_char, *const c_void, usize) -> c_int;

impl Default for Txn {
    fn default() -> Txn {
        Txn::new()
    }
}

// SAFETY, for all calls: the library copies the arguments, and `&mut self` excludes other threads.
impl Txn {
    /// Creates an empty transaction.
    pub fn new() -> Txn {
        Txn(unsafe { Owned::make(|ret, _| sys::blx_txn_create(ret)) })
    }

    pub(crate) fn add(
        &mut self,
        path: &str,
        function: impl FnOnce(*mut sys::blx_txn, *const c_char) -> c_int,
    ) -> &mut Txn {
        if let Ok(txn) = &self.0 {
            match Text::new(path) {
                // The library remembers its own errors.
                Ok(path) => _ = function(txn.ptr(), path.ptr()),
                Err(error) => self.0 = Err(error),
            }
        }
        self
    }

    fn add_path(&mut self, function: WithPath, path: &str) -> &mut Txn {
        self.add(path, |txn, path| unsafe { function(txn, path) })
    }

    fn add_value(&mut self, function: WithValue, path: &str, value: &[u8]) -> &mut Txn {
        self.add(path, |txn, path| unsafe {
            function(txn, path, value.as_ptr().cast(), value.len())
        })
    }

    /// Guard: the path has no value.
    pub fn if_absent(&mut self, path: &str) -> &mut Txn {
        self.add_path(sys::blx_txn_if_absent, path)
    }

    /// Guard: the path has a value.
    pub fn if_exists(&mut self, path: &str) -> &mut Txn {
        self.add_path(sys::blx_txn_if_exists, path)
    }

    /// Guard: the path has this value.
    pub fn if_value(&mut self, path: &str, value: impl AsRef<[u8]>) -> &mut Txn {
        self.add_value(sys::blx_txn_if_value, path, value.as_ref())
    }

    /// Guard: the last write of the path was at this revision.
    pub fn if_revision(&mut self, path: &str, revision: u64) -> &mut Txn {
        self.add(path, |txn, path| unsafe { sys::blx_txn_if_revision(txn, path, revision) })
    }

    /// Guard: this holder still has the lock.
    pub fn if_held(&mut self, lock: &Lock) -> &mut Txn {
        self.add("", |txn, _| unsafe { sys::blx_txn_if_held(txn, lock.handle.ptr()) })
    }

    /// Sets a value.
    pub fn put(&mut self, path: &str, value: impl AsRef<[u8]>) -> &mut Txn {
        self.add_value(sys::blx_txn_put, path, value.as_ref())
    }

    /// Sets a value that is removed when the lease ends, and guards that the lease exists. Not
    /// allowed in the else-branch.
    pub fn put_leased(&mut self, path: &str, value: impl AsRef<[u8]>, lease: LeaseId) -> &mut Txn {
        let value = value.as_ref();
        self.add(path, |txn, path| unsafe {
            sys::blx_txn_put_leased(txn, path, value.as_ptr().cast(), value.len(), lease.get())
        })
    }

    /// Removes a value.
    pub fn delete(&mut self, path: &str) -> &mut Txn {
        self.add_path(sys::blx_txn_delete, path)
    }

    /// Removes a value and everything below it.
    pub fn delete_tree(&mut self, path: &str) -> &mut Txn {
        self.add_path(sys::blx_txn_delete_tree, path)
    }

    /// Reads a value.
    pub fn get(&mut self, path: &str) -> &mut Txn {
        self.add_path(sys::blx_txn_get, path)
    }

    /// Starts the else-branch: later operations are applied if a guard does not hold.
    pub fn otherwise(&mut self) -> &mut Txn {
        self.add("", |txn, _| unsafe { sys::blx_txn_else(txn) })
    }
}

fn op_result(result: &Owned<sys::blx_txn_result>, i: usize) -> OpResult {
    let mut op = sys::blx_txn_op_result::default();
    // SAFETY: the result is valid, and owns the bytes.
    let (code, value) = unsafe {
        (sys::blx_txn_result_at(result.ptr(), i, &mut op), raw::bytes(op.value, op.value_len))
    };
    assert_eq!(code, sys::BLX_OK);
    let value = (!op.value.is_null()).then(|| value.to_vec());
    OpResult { existed: op.existed == 1, value, revision: op.revision, removed: op.count }
}

impl Client {
    /// Commits a transaction. `ECONFLICT`: a guard did not hold, and there is no else-branch.
    pub fn commit(&self, txn: &Txn) -> Result<TxnResult> {
        let txn = txn.0.as_ref().map_err(|error| Error::not_applied(error.clone()))?;
        let (opts, mut result) = (self.write_opts(), std::ptr::null_mut());
        // SAFETY: the arguments outlive the call, and this function owns the result.
        unsafe {
            call(|e| sys::blx_txn_commit(self.as_ptr(), txn.ptr(), &opts, &mut result, e))?;
            let result = Owned::take(result);
            let count = sys::blx_txn_result_count(result.ptr());
            Ok(TxnResult {
                succeeded: sys::blx_txn_result_succeeded(result.ptr()) != 0,
                revision: sys::blx_txn_result_revision(result.ptr()),
                results: (0..count).map(|i| op_result(&result, i)).collect(),
            })
        }
    }
}
