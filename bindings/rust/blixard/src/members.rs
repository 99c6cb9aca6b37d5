// SPDX-License-Identifier: Apache-2.0
//! Who belongs to the cluster.
use crate::error::{call, Error, Result};
use crate::raw::{self, Text};
use crate::{sys, Client};
use std::os::raw::{c_char, c_int};
use std::time::Duration;

/// What the owner of a token becomes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[repr(i32)]
pub enum Role {
    /// A member that the cluster promotes once it has caught up.
    Voter = sys::BLX_TOKEN_VOTER,
    /// A member that replicates, and does not count for a majority.
    Learner = sys::BLX_TOKEN_LEARNER,
    /// A client of another host: `blixard client enroll` takes the token.
    Client = sys::BLX_TOKEN_CLIENT,
}

type ByName =
    unsafe extern "C" fn(*mut sys::blx_client, *const c_char, u32, *mut sys::blx_error) -> c_int;

/// Each change of members returns once it is committed. `ENOTMEMBER`: no member has that name.
/// `ECHANGING`: another change is in progress.
// SAFETY, for all calls: the library borrows its arguments only until it returns.
impl Client {
    pub(crate) fn change(&self, function: ByName, name: Option<&str>) -> Result<()> {
        let name = Text::optional(name).map_err(Error::not_applied)?;
        call(|e| unsafe { function(self.as_ptr(), name.ptr(), self.timeout_ms, e) })
    }

    /// Returns a secret with which one process can join under this name. It expires after `ttl`,
    /// by default 15 minutes. `EEXIST`: there is a member or a token of that name.
    pub fn create_token(&self, name: &str, role: Role, ttl: Option<Duration>) -> Result<String> {
        let name = Text::new(name).map_err(Error::not_applied)?;
        let opts = sys::blx_token_opts {
            name: name.ptr(),
            role: role as c_int,
            ttl_ms: raw::ms_or_default(ttl),
            timeout_ms: self.timeout_ms,
            ..Default::default()
        };
        unsafe { raw::owned_text(|ret, e| sys::blx_token_create(self.as_ptr(), &opts, ret, e)) }
    }

    /// Returns the state of the member and the list of all members, as the JSON of `blx_status()`.
    /// Needs no quorum.
    pub fn status(&self) -> Result<String> {
        unsafe { raw::owned_text(|ret, e| sys::blx_status(self.as_ptr(), self.timeout_ms, ret, e)) }
    }

    /// Makes a learner a voter. `ECONNECT`: it is not connected, or did not catch up in time.
    pub fn promote_member(&self, name: &str) -> Result<()> {
        self.change(sys::blx_member_promote, Some(name))
    }

    /// Makes a voter a learner. `ENOQUORUM`: too few of the other voters are available.
    pub fn demote_member(&self, name: &str) -> Result<()> {
        self.change(sys::blx_member_demote, Some(name))
    }

    /// Removes a member for good. `ENOQUORUM`: too few of the other voters are available.
    pub fn remove_member(&self, name: &str) -> Result<()> {
        self.change(sys::blx_member_remove, Some(name))
    }

    /// Changes the `HOST:PORT` at which the other members reach a member.
    pub fn set_member_address(&self, name: &str, address: &str) -> Result<()> {
        let name = Text::new(name).map_err(Error::not_applied)?;
        let address = Text::new(address).map_err(Error::not_applied)?;
        call(|e| unsafe {
            sys::blx_member_set_address(
                self.as_ptr(),
                name.ptr(),
                address.ptr(),
                self.timeout_ms,
                e,
            )
        })
    }

    /// Makes this voter the leader, or with `None` the best one.
    pub fn transfer_leadership(&self, to: Option<&str>) -> Result<()> {
        self.change(sys::blx_leader_transfer, to)
    }
}
