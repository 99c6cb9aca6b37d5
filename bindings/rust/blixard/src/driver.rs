// SPDX-License-Identifier: Apache-2.0
//! Drivers, and their callbacks for C.
//!
//! C gets a number for each driver, and never a pointer. A member that does not stop in time may
//! still make a callback after its `Node` is gone, and then finds no driver.
use crate::error::{call, Result};
use crate::raw::Text;
use crate::run::Shared;
use crate::{sys, Client, Reason, Run, Stop, Workload};
use std::cell::Cell;
use std::os::raw::{c_char, c_int, c_void};
use std::panic::{catch_unwind, AssertUnwindSafe};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The answer to a migration to this member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Acceptance {
    /// The workload may come.
    Yes,
    /// It stays at its node, and the caller gets this reason.
    No(String),
    /// The cluster asks again.
    Later,
}

/// Runs the program's own workloads. A closure that takes a [`Run`] is a driver too.
///
/// The methods run on the member's thread, one at a time. They must return within milliseconds, and
/// blocking calls of a client fail there with `EINVAL`. A panic stays within its method.
/// docs/embed/workloads.md says what the program owes, so that no workload runs twice.
pub trait Driver: Send + Sync + 'static {
    /// Begins a run: give it to a thread or a task, which calls [`Run::ready`].
    fn start(&self, run: Run);

    /// Wakes a run that cannot block in [`Run::wait_stop`], such as a task. It is called when the run
    /// must end, and possibly again when the run loses its lease.
    fn stop(&self, _workload: &Workload, _stop: &Stop) {}

    /// Answers whether the workload may migrate to this member. A panic is a refusal. A first start,
    /// a handover and a failover do not ask, and one migration may ask several times.
    fn can_accept(&self, _workload: &Workload) -> Acceptance {
        Acceptance::Yes
    }
}

impl<F: Fn(Run) + Send + Sync + 'static> Driver for F {
    fn start(&self, run: Run) {
        self(run)
    }
}

struct Entry {
    driver: Box<dyn Driver>,
    client: Client,
    has_clock: bool,
}

static ENTRIES: Mutex<Vec<(usize, Arc<Entry>)>> = Mutex::new(Vec::new());

fn entries() -> MutexGuard<'static, Vec<(usize, Arc<Entry>)>> {
    ENTRIES.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Keeps a driver within the reach of its member's callbacks.
pub(crate) struct Registration(usize);

impl Registration {
    /// `add` gives the options to the member. `has_clock`: any thread may read the time of a lease.
    pub(crate) fn new(
        client: Client,
        name: &str,
        driver: Box<dyn Driver>,
        has_clock: bool,
        add: impl FnOnce(&sys::blx_driver_opts, *mut sys::blx_error) -> c_int,
    ) -> Result<Registration> {
        static NEXT: AtomicUsize = AtomicUsize::new(1);
        let (name, made) = (Text::new(name)?, Registration(NEXT.fetch_add(1, Ordering::Relaxed)));
        entries().push((made.0, Arc::new(Entry { driver, client, has_clock })));
        let opts = sys::blx_driver_opts {
            name: name.ptr(),
            can_accept: Some(on_can_accept),
            start: Some(on_start),
            stop: Some(on_stop),
            lease_lost: Some(on_lease_lost),
            finish: Some(on_finish),
            data: made.0 as *mut c_void,
            flags: sys::BLX_DRIVER_REPORTS
                | sys::BLX_DRIVER_HANDS_OVER
                | sys::BLX_DRIVER_STOP_DEADLINE,
            ..Default::default()
        };
        call(|e| add(&opts, e))?;
        Ok(made)
    }
}

impl Drop for Registration {
    fn drop(&mut self) {
        let mut entries = entries();
        let entry = entries.iter().position(|(id, _)| *id == self.0).map(|i| entries.remove(i));
        drop(entries); // first, because the driver may own another member
        drop(entry);
    }
}

thread_local!(static IS_IN_DRIVER: Cell<bool> = const { Cell::new(false) });

/// Whether this thread runs a method of a driver, and so must not wait for a member.
pub(crate) fn is_in_driver() -> bool {
    IS_IN_DRIVER.with(Cell::get)
}

/// Runs code of the program. `None`: it has panicked, or the driver is gone.
fn with_driver<T>(id: *mut c_void, work: impl FnOnce(&Entry) -> T) -> Option<T> {
    let entry = entries().iter().find(|(other, _)| *other == id as usize)?.1.clone();
    IS_IN_DRIVER.with(|is| is.set(true));
    let result = catch_unwind(AssertUnwindSafe(move || work(&entry)));
    IS_IN_DRIVER.with(|is| is.set(false));
    // The drop of a panic's payload could panic again.
    result.map_err(std::mem::forget).ok()
}

// SAFETY, for all callbacks: the library passes valid pointers. on_start() always succeeds, so each
// run has its Shared in `data` until on_finish(), which is its last callback.

unsafe extern "C" fn on_can_accept(
    workload: *const sys::blx_workload,
    why: *mut sys::blx_error,
    id: *mut c_void,
) -> c_int {
    unsafe {
        let workload = Workload::copy(&*workload);
        let cause = match with_driver(id, |entry| entry.driver.can_accept(&workload)) {
            Some(Acceptance::Yes) => return sys::BLX_OK,
            Some(Acceptance::Later) => return sys::BLX_EBUSY,
            Some(Acceptance::No(cause)) => cause.replace(['\0', '\n'], " "),
            None => "the driver has panicked".into(),
        };
        let bytes = cause.bytes().take(sys::BLX_ERROR_MESSAGE_SIZE - 1).chain([0]);
        (*why).message.iter_mut().zip(bytes).for_each(|(to, byte)| *to = byte as c_char);
        sys::BLX_EFAILED
    }
}

/// Only the drop of the `Run` reports its end: after a panic, another thread may own the run.
unsafe extern "C" fn on_start(
    workload: *const sys::blx_workload,
    _why: *mut sys::blx_error,
    id: *mut c_void,
) -> c_int {
    unsafe {
        let (shared, mut has_driver) = (Shared::new(workload), false);
        sys::blx_workload_set_data(workload, Arc::into_raw(shared.clone()) as *mut c_void);
        with_driver(id, |entry| {
            has_driver = true;
            if !entry.has_clock {
                shared.freeze_lease();
            }
            entry.driver.start(Run { shared: shared.clone(), client: entry.client.clone() });
        });
        if !has_driver {
            shared.report(sys::BLX_EFAILED, "the member stops");
        }
        sys::BLX_OK
    }
}

unsafe fn tell_stop(workload: *const sys::blx_workload, stop: Stop, id: *mut c_void) {
    unsafe {
        let shared = &*(*workload).data.cast::<Shared>();
        shared.stop(stop.clone());
        with_driver(id, |entry| entry.driver.stop(&shared.workload, &stop));
    }
}

unsafe extern "C" fn on_stop(workload: *const sys::blx_workload, id: *mut c_void) {
    unsafe {
        let stop = Stop::copy(&*workload);
        if stop.reason != Reason::LeaseLoss {
            tell_stop(workload, stop, id); // otherwise on_lease_lost() has done that
        }
    }
}

unsafe extern "C" fn on_lease_lost(workload: *const sys::blx_workload, id: *mut c_void) {
    unsafe {
        tell_stop(workload, Stop::LEASE_LOSS, id);
    }
}

unsafe extern "C" fn on_finish(workload: *const sys::blx_workload, _id: *mut c_void) {
    unsafe {
        Arc::from_raw((*workload).data as *const Shared).finish();
    }
}
