// SPDX-License-Identifier: Apache-2.0
//! The handle for all requests.
use crate::error::{call, Result};
use crate::raw::{self, Owned, Text};
use crate::sys;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// What a read is sure to reflect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(i32)]
pub enum Consistency {
    /// The replica of the member asked, which may be outdated. Needs no quorum.
    Local = sys::BLX_READ_LOCAL,
    /// Also every write that has succeeded on this client and its clones.
    OwnWrites = sys::BLX_READ_OWN_WRITES,
    /// Every write that was acknowledged before the call began. The default.
    Linearizable = sys::BLX_READ_LINEARIZABLE,
}

/// Options of [`Client::open_with`].
#[derive(Clone, Debug, Default)]
pub struct ClientOptions<'a> {
    /// The file of an enrolled client. Addresses with `tls://` need it.
    pub credentials: Option<&'a Path>,
    /// The client sees only what is below this path.
    pub root: Option<&'a str>,
    /// The client prefers members of this zone.
    pub zone: Option<&'a str>,
    /// Default 5 s.
    pub connect_timeout: Option<Duration>,
}

/// Keeps a `blx_client` valid.
pub(crate) trait Source: Send + Sync {
    fn client(&self) -> *mut sys::blx_client;
}

impl Source for Owned<sys::blx_client> {
    fn client(&self) -> *mut sys::blx_client {
        self.ptr()
    }
}

/// A connection to a cluster. Clones share it. It closes when the last clone, watch, lease and lock
/// is dropped.
// These hold a clone, and not a reference: after mem::forget() of a lease, a reference would let
// the program free the client while the library still renews the lease.
#[derive(Clone)]
pub struct Client {
    source: Arc<dyn Source>,
    pub(crate) timeout_ms: u32,
    pub(crate) consistency: Consistency,
}

impl Client {
    pub(crate) fn of(source: Arc<dyn Source>) -> Client {
        Client { source, timeout_ms: 0, consistency: Consistency::Linearizable }
    }

    /// Connects to a member of this host: `unix:PATH`, or several with commas between them.
    pub fn open(address: &str) -> Result<Client> {
        Client::open_with(Some(address), &ClientOptions::default())
    }

    /// Also takes `tls://HOST:PORT`, or `None` for all members that the credentials name.
    pub fn open_with(address: Option<&str>, options: &ClientOptions) -> Result<Client> {
        Client::open_flagged(address, options, 0)
    }

    /// Like [`Client::open_with`], but returns at once, also if no member listens. Each call waits
    /// for one until its timeout.
    pub fn open_no_wait(address: Option<&str>, options: &ClientOptions) -> Result<Client> {
        Client::open_flagged(address, options, sys::BLX_CLIENT_NO_WAIT)
    }

    fn open_flagged(address: Option<&str>, options: &ClientOptions, flags: u32) -> Result<Client> {
        let (address, credentials) =
            (Text::optional(address)?, Text::optional(options.credentials)?);
        let (root, zone) = (Text::optional(options.root)?, Text::optional(options.zone)?);
        let opts = sys::blx_client_opts {
            connect_timeout_ms: raw::ms_or_default(options.connect_timeout),
            credentials: credentials.ptr(),
            root: root.ptr(),
            zone: zone.ptr(),
            flags,
            ..Default::default()
        };
        // SAFETY: the texts outlive the call.
        let handle =
            unsafe { Owned::make(|ret, e| sys::blx_client_open(address.ptr(), &opts, ret, e))? };
        Ok(Client::of(Arc::new(handle)))
    }

    /// Returns a clone whose calls have this timeout instead of 5 s. Only [`Client::lock`] and
    /// [`Client::elect`] accept `Duration::MAX` as no limit.
    #[must_use]
    pub fn with_timeout(&self, timeout: Duration) -> Client {
        Client { timeout_ms: raw::ms_or_default(Some(timeout)), ..self.clone() }
    }

    /// Returns a clone whose reads have this consistency.
    #[must_use]
    pub fn with_consistency(&self, consistency: Consistency) -> Client {
        Client { consistency, ..self.clone() }
    }

    /// Waits until the member has a leader and has caught up with it.
    pub fn wait_ready(&self) -> Result<()> {
        // SAFETY: the handle is valid.
        call(|e| unsafe { sys::blx_ready_wait(self.as_ptr(), self.timeout_ms, e) })
    }

    /// The handle, for functions of [`sys`]. It is valid while this client is. Do not free it.
    pub fn as_ptr(&self) -> *mut sys::blx_client {
        self.source.client()
    }
}
