// SPDX-License-Identifier: Apache-2.0
//! Leases, locks and elections.
use crate::error::{call, Error, Result};
use crate::raw::{self, Owned, Text};
use crate::{sys, Client, Value};
use std::os::raw::c_int;
use std::time::Duration;

/// Names a lease in the whole cluster. It is never 0, which in C means no lease.
pub type LeaseId = std::num::NonZeroU64;

/// Options of a lease that the library renews, and of a lock.
#[derive(Clone, Debug, Default)]
pub struct LeaseOptions<'a> {
    /// The time to live; default 10 s.
    pub ttl: Option<Duration>,
    /// A description for people.
    pub holder: Option<&'a str>,
}

/// A lease that the library renews. Dropping it revokes it.
#[must_use = "dropping a lease revokes it"]
pub struct Lease {
    handle: Owned<sys::blx_lease>, // dropped before the client
    _client: Client,
}

/// A lock, or a won election. Dropping it releases it.
///
/// A holder that is paused may lose the lock and not notice. So guard each write with
/// [`crate::Txn::if_held`], and pass [`Lock::fence`] to other systems.
#[must_use = "dropping a lock releases it"]
pub struct Lock {
    pub(crate) handle: Owned<sys::blx_lock>, // dropped before the client
    _client: Client,
}

fn id_of(number: u64) -> LeaseId {
    LeaseId::new(number).expect("libblixard returned the lease 0")
}

// SAFETY, for all calls: the handle is valid.
impl Lease {
    /// The id, for [`Client::put_leased`].
    pub fn id(&self) -> LeaseId {
        id_of(unsafe { sys::blx_lease_id(self.handle.ptr()) })
    }

    /// How long the lease can be relied on without a renewal. Zero: it is lost.
    pub fn left(&self) -> Duration {
        Duration::from_millis(unsafe { sys::blx_lease_left_ms(self.handle.ptr()) }.into())
    }
}

// SAFETY, for all calls: the handle is valid.
impl Lock {
    /// The fencing token. It is greater than those of all previous holders.
    pub fn fence(&self) -> u64 {
        unsafe { sys::blx_lock_fence(self.handle.ptr()) }
    }

    /// How long the lock can be relied on without a renewal. Zero: it is lost.
    pub fn left(&self) -> Duration {
        Duration::from_millis(unsafe { sys::blx_lock_left_ms(self.handle.ptr()) }.into())
    }
}

// SAFETY, for all calls: the texts outlive the call, and each new handle keeps the client.
impl Client {
    /// Grants a lease that the caller renews.
    pub fn grant(&self, ttl: Duration) -> Result<LeaseId> {
        let (ttl_ms, holder, mut id) = (raw::ms_or_default(Some(ttl)), std::ptr::null(), 0);
        call(|e| unsafe {
            sys::blx_lease_grant(self.as_ptr(), ttl_ms, holder, self.timeout_ms, &mut id, e)
        })?;
        Ok(id_of(id))
    }

    /// Renews a lease for its time to live. `ENOENT`: it has ended.
    pub fn renew(&self, lease: LeaseId) -> Result<()> {
        call(|e| unsafe { sys::blx_lease_renew(self.as_ptr(), lease.get(), self.timeout_ms, e) })
    }

    /// Revokes a lease, and removes its values. `ENOENT`: it has ended.
    pub fn revoke(&self, lease: LeaseId) -> Result<()> {
        call(|e| unsafe { sys::blx_lease_revoke(self.as_ptr(), lease.get(), self.timeout_ms, e) })
    }

    unsafe fn held<T: sys::Handle>(
        &self,
        options: &LeaseOptions,
        function: impl FnOnce(&sys::blx_lease_opts, *mut *mut T, *mut sys::blx_error) -> c_int,
    ) -> Result<Owned<T>> {
        unsafe {
            let holder = Text::optional(options.holder).map_err(Error::not_applied)?;
            let opts = sys::blx_lease_opts {
                ttl_ms: raw::ms_or_default(options.ttl),
                timeout_ms: self.timeout_ms,
                holder: holder.ptr(),
                ..Default::default()
            };
            Owned::make(|ret, error| function(&opts, ret, error))
        }
    }

    /// Grants a lease, and renews it in the background.
    pub fn hold(&self, options: &LeaseOptions) -> Result<Lease> {
        let handle = unsafe {
            self.held(options, |opts, ret, e| sys::blx_lease_hold(self.as_ptr(), opts, ret, e))?
        };
        Ok(Lease { handle, _client: self.clone() })
    }

    /// Waits for a lock. `ETIMEOUT`: another holder has it.
    pub fn lock(&self, name: &str, options: &LeaseOptions) -> Result<Lock> {
        let name = Text::new(name).map_err(Error::not_applied)?;
        let handle = unsafe {
            self.held(options, |opts, ret, e| {
                sys::blx_lock_acquire(self.as_ptr(), name.ptr(), opts, ret, e)
            })?
        };
        Ok(Lock { handle, _client: self.clone() })
    }

    /// Waits to win an election. [`Client::elected`] then returns `value`.
    pub fn elect(
        &self,
        name: &str,
        value: impl AsRef<[u8]>,
        options: &LeaseOptions,
    ) -> Result<Lock> {
        let (name, value) = (Text::new(name).map_err(Error::not_applied)?, value.as_ref());
        let (data, len) = (value.as_ptr().cast(), value.len());
        let handle = unsafe {
            self.held(options, |opts, ret, e| {
                sys::blx_elect(self.as_ptr(), name.ptr(), data, len, opts, ret, e)
            })?
        };
        Ok(Lock { handle, _client: self.clone() })
    }

    /// Reads the value of the winner; always linearizable. `ENOENT`: nobody is elected.
    pub fn elected(&self, name: &str) -> Result<Value> {
        let (name, opts) = (Text::new(name)?, self.read_opts());
        unsafe { Owned::make(|ret, e| sys::blx_elected(self.as_ptr(), name.ptr(), &opts, ret, e)) }
            .map(Value)
    }
}
