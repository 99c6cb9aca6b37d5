// SPDX-License-Identifier: Apache-2.0
//! Defines workloads, and starts, stops and moves them and other services.
use crate::error::{call, Error, Result};
use crate::raw::{Owned, Text};
use crate::{sys, Client};
use std::ptr;

/// A start, a stop and a migration wait for their result until the client's timeout. After
/// `ETIMEOUT` the cluster continues with them.
// SAFETY, for all calls: the library borrows its arguments only until it returns.
impl Client {
    /// Defines a workload of a driver, or replaces its definition. The driver gets `args`. `fields`
    /// is a JSON object, such as `{"cpu": 250, "stop_timeout": 10000}`: see blixard/record.h.
    pub fn define_workload(
        &self,
        name: &str,
        driver: &str,
        args: &[&str],
        fields: Option<&str>,
    ) -> Result<()> {
        let words = [name, driver].into_iter().chain(args.iter().copied());
        let texts = words.map(Text::new).collect::<Result<Vec<_>>>().map_err(Error::not_applied)?;
        let words: Vec<_> = texts.iter().map(Text::ptr).chain([ptr::null()]).collect();
        let json = fields.unwrap_or("{}");
        let record = unsafe {
            Owned::make(|ret, e| {
                let kind = sys::BLX_RECORD_SERVICE;
                sys::blx_record_create(kind, json.as_ptr().cast(), json.len(), ret, e)
            })
        };
        let record = record.map_err(Error::not_applied)?;
        call(|e| unsafe {
            let (client, args, ms) = (self.as_ptr(), words[2..].as_ptr(), self.timeout_ms);
            sys::blx_workload_define(client, words[0], words[1], args, record.ptr(), ms, e)
        })
    }

    fn waiting(&self) -> sys::blx_service_opts {
        sys::blx_service_opts { timeout_ms: self.timeout_ms, wait: 1, ..Default::default() }
    }

    /// Starts a workload or a service on that node, or on any. `EFAILED`: the message has the cause.
    /// `ENOPLACE`: no node fits yet.
    pub fn start_service(&self, name: &str, node: Option<&str>) -> Result<()> {
        let name = Text::new(name).map_err(Error::not_applied)?;
        let node = Text::optional(node).map_err(Error::not_applied)?;
        let opts = sys::blx_service_opts { node: node.ptr(), ..self.waiting() };
        call(|e| unsafe { sys::blx_service_start(self.as_ptr(), name.ptr(), &opts, e) })
    }

    /// Stops a workload or a service.
    pub fn stop_service(&self, name: &str) -> Result<()> {
        let name = Text::new(name).map_err(Error::not_applied)?;
        call(|e| unsafe { sys::blx_service_stop(self.as_ptr(), name.ptr(), &self.waiting(), e) })
    }

    /// Moves a workload or a service. `EMIGRATION`: it stays at its node, or has returned there.
    pub fn migrate_service(&self, name: &str, to: &str) -> Result<()> {
        let name = Text::new(name).map_err(Error::not_applied)?;
        let (to, opts) = (Text::new(to).map_err(Error::not_applied)?, self.waiting());
        call(|e| unsafe {
            sys::blx_service_migrate(self.as_ptr(), name.ptr(), to.ptr(), &opts, ptr::null_mut(), e)
        })
    }

    /// Removes a workload or a service. `ECONFLICT`: it is not known to have stopped.
    pub fn remove_service(&self, name: &str) -> Result<()> {
        self.change(sys::blx_service_remove, Some(name))
    }
}
