// SPDX-License-Identifier: Apache-2.0
//! A cluster in the memory of a test.
use crate::client::Source;
use crate::driver::Registration;
use crate::error::{call, Result};
use crate::raw::{self, Owned};
use crate::{sys, Client, Driver};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

/// A fault of a simulated disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(i32)]
pub enum DiskFault {
    /// No fault.
    Healthy = sys::BLX_DISK_HEALTHY,
    /// The next write fails, and the member stops until a restart.
    WriteError = sys::BLX_DISK_WRITE_ERROR,
    /// The next read fails.
    ReadError = sys::BLX_DISK_READ_ERROR,
    /// No file can grow.
    Full = sys::BLX_DISK_FULL,
}

/// Real members on simulated disks and a simulated network. They are numbered from 1. The cluster
/// ends when it and its clients are dropped. With drivers, its own drop kills the members.
pub struct TestCluster(Arc<Owned<sys::blx_testcluster>>, Mutex<Vec<Registration>>);

impl Drop for TestCluster {
    fn drop(&mut self) {
        // Each run has a client, and so would keep the cluster for ever.
        if !self.1.get_mut().unwrap_or_else(PoisonError::into_inner).is_empty() {
            let _ = self.kill(TestCluster::ALL);
        }
    }
}

struct Connection {
    handle: Owned<sys::blx_client>, // dropped before the cluster
    _cluster: Arc<Owned<sys::blx_testcluster>>,
}

impl Source for Connection {
    fn client(&self) -> *mut sys::blx_client {
        self.handle.ptr()
    }
}

// SAFETY, for all calls: the handle is valid, and the library checks the numbers.
impl TestCluster {
    /// In place of a member, where blixard/testcluster.h allows it.
    pub const ALL: u32 = sys::BLX_TESTCLUSTER_ALL;

    unsafe fn create(members: u32, flags: u32, seed: u64) -> Result<TestCluster> {
        unsafe {
            let opts = sys::blx_testcluster_opts { members, flags, seed, ..Default::default() };
            let cluster = Owned::make(|ret, e| sys::blx_testcluster_create(&opts, ret, e))?;
            Ok(TestCluster(Arc::new(cluster), Mutex::default()))
        }
    }

    /// Creates a cluster that has a leader and runs in real time.
    pub fn new(members: u32) -> Result<TestCluster> {
        unsafe { TestCluster::create(members, 0, 0) }
    }

    /// Creates a cluster whose clock jumps from one event to the next. The same seed and the same
    /// calls give the same run.
    ///
    /// # Safety
    /// Only this thread may use and drop the cluster and what comes from it. Until all of that is
    /// dropped, this thread must use no other cluster, client or member.
    pub unsafe fn in_virtual_time(members: u32, seed: u64) -> Result<TestCluster> {
        unsafe { TestCluster::create(members, sys::BLX_TESTCLUSTER_VIRTUAL_TIME, seed) }
    }

    /// Opens a client of a member, or of [`TestCluster::ALL`].
    pub fn client(&self, member: u32) -> Result<Client> {
        let (cluster, opts) = (self.0.ptr(), std::ptr::null());
        let handle = unsafe {
            Owned::make(|ret, e| sys::blx_testcluster_client(cluster, member, opts, ret, e))?
        };
        Ok(Client::of(Arc::new(Connection { handle, _cluster: self.0.clone() })))
    }

    /// Gives a member a driver, also for its restarts. Its node has 8 CPUs and 16 GiB.
    ///
    /// `Run::left` does not count down here. It becomes zero when the member takes the lease away,
    /// which a paused member does only after its pause.
    pub fn add_driver(&self, member: u32, name: &str, driver: impl Driver) -> Result<()> {
        let (client, driver) = (self.client(member)?, Box::new(driver));
        let added = Registration::new(client, name, driver, false, |opts, e| unsafe {
            sys::blx_testcluster_add_driver(self.0.ptr(), member, opts, e)
        })?;
        self.1.lock().unwrap_or_else(PoisonError::into_inner).push(added);
        Ok(())
    }

    /// Waits up to 5 s for a leader that a majority follows, and returns its number.
    pub fn leader(&self) -> Result<u32> {
        let mut member = 0;
        call(|e| unsafe { sys::blx_testcluster_leader(self.0.ptr(), 0, &mut member, e) })?;
        Ok(member)
    }

    /// Waits by the cluster's clock.
    pub fn sleep(&self, time: Duration) -> Result<()> {
        call(|e| unsafe { sys::blx_testcluster_sleep(self.0.ptr(), raw::ms(time), e) })
    }

    /// Cuts the link between two members. `other` may be [`TestCluster::ALL`].
    pub fn cut(&self, member: u32, other: u32) -> Result<()> {
        call(|e| unsafe { sys::blx_testcluster_cut(self.0.ptr(), member, other, e) })
    }

    /// Restores all links.
    pub fn heal(&self) -> Result<()> {
        call(|e| unsafe { sys::blx_testcluster_heal(self.0.ptr(), e) })
    }

    /// Freezes a member for a time, and returns at once.
    pub fn pause(&self, member: u32, time: Duration) -> Result<()> {
        call(|e| unsafe { sys::blx_testcluster_pause(self.0.ptr(), member, raw::ms(time), e) })
    }

    /// Stops a member gracefully, and waits for its end.
    pub fn stop(&self, member: u32) -> Result<()> {
        call(|e| unsafe { sys::blx_testcluster_stop(self.0.ptr(), member, e) })
    }

    /// Ends a member's process.
    pub fn kill(&self, member: u32) -> Result<()> {
        call(|e| unsafe { sys::blx_testcluster_kill(self.0.ptr(), member, e) })
    }

    /// Cuts the power of a member's host. Its disk loses what was not synced.
    pub fn power_off(&self, member: u32) -> Result<()> {
        call(|e| unsafe { sys::blx_testcluster_power_off(self.0.ptr(), member, e) })
    }

    /// Starts a member from its disk. Kills it first if it runs.
    pub fn restart(&self, member: u32) -> Result<()> {
        call(|e| unsafe { sys::blx_testcluster_restart(self.0.ptr(), member, e) })
    }

    /// Replaces the fault of a member's disk.
    pub fn disk_fault(&self, member: u32, fault: DiskFault) -> Result<()> {
        call(|e| unsafe { sys::blx_testcluster_disk_fault(self.0.ptr(), member, fault as _, e) })
    }
}
