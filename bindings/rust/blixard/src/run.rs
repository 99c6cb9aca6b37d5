// SPDX-License-Identifier: Apache-2.0
//! One run of a workload at this member.
use crate::raw::{self, Text};
use crate::{sys, Client, Txn};
use std::fmt;
use std::os::raw::{c_char, c_int};
use std::ptr;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// Why a run starts or stops. No reason proves that the previous run has saved its state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Reason {
    /// The cluster does not say.
    Unknown,
    /// The workload was started, stopped or removed.
    Request,
    /// It starts again on the same node.
    Restart,
    /// It migrates, also by a drain or a rollback.
    Migration,
    /// It stops first and gets its next node afterwards, mostly because its member stops.
    HandOver,
    /// Only for a start: the previous node is lost, or the workload failed too often there.
    Failover,
    /// Only for a stop: the run must end now, and must not touch shared resources.
    LeaseLoss,
}

impl Reason {
    fn of(reason: c_int) -> Reason {
        match reason {
            sys::BLX_WORKLOAD_BY_REQUEST => Reason::Request,
            sys::BLX_WORKLOAD_BY_RESTART => Reason::Restart,
            sys::BLX_WORKLOAD_BY_MIGRATION => Reason::Migration,
            sys::BLX_WORKLOAD_BY_HAND_OVER => Reason::HandOver,
            sys::BLX_WORKLOAD_BY_FAILOVER => Reason::Failover,
            sys::BLX_WORKLOAD_BY_LEASE_LOSS => Reason::LeaseLoss,
            _ => Reason::Unknown,
        }
    }
}

/// What a run knows of its workload.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Workload {
    /// The name of the workload.
    pub name: String,
    /// The arguments of its definition.
    pub args: Vec<String>,
    /// The fencing token: greater than those of all previous owners. 0 in `Driver::can_accept`.
    pub token: u64,
    /// How long the run may take to stop. Afterwards it loses its lease.
    pub stop_timeout: Duration,
    /// The name of this member.
    pub node: String,
    /// The node of the previous run, after a migration, a handover or a failover.
    pub from: Option<String>,
    /// Why the run starts.
    pub reason: Reason,
}

/// The request to end a run.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Stop {
    /// Why the run must end.
    pub reason: Reason,
    /// The node of the next run, if it is chosen already.
    pub to: Option<String>,
}

unsafe fn optional_text(text: *const c_char) -> Option<String> {
    unsafe { (!text.is_null()).then(|| raw::text(text)) }
}

impl Workload {
    /// # Safety
    /// `c` must be the argument of a driver's callback that runs now.
    pub(crate) unsafe fn copy(c: &sys::blx_workload) -> Workload {
        unsafe {
            let args = (0..).map_while(|i| optional_text(*c.args.add(i)));
            Workload {
                name: raw::text(c.name),
                args: if c.args.is_null() { Vec::new() } else { args.collect() },
                token: c.token,
                stop_timeout: Duration::from_millis(c.stop_timeout_ms.into()),
                node: raw::text(c.node),
                from: optional_text(c.from),
                reason: Reason::of(c.start_reason),
            }
        }
    }
}

impl Stop {
    pub(crate) const LEASE_LOSS: Stop = Stop { reason: Reason::LeaseLoss, to: None };

    /// # Safety
    /// `c` must be the argument of the callback `stop` that runs now.
    pub(crate) unsafe fn copy(c: &sys::blx_workload) -> Stop {
        unsafe { Stop { reason: Reason::of(c.stop_reason), to: optional_text(c.to) } }
    }
}

struct State {
    /// NULL from the callback `finish` on. The library frees the run only after that callback,
    /// which needs the mutex. So the pointer is valid while the mutex is held.
    pointer: *const sys::blx_workload,
    stop: Option<Stop>,
    /// In a test cluster, whose clock only callbacks may read: the lease that the run began with.
    frozen_ms: Option<u32>,
}

// SAFETY: blixard/workload.h allows any thread to use the pointer.
unsafe impl Send for State {}

impl State {
    fn lease_ms(&self) -> u32 {
        if self.pointer.is_null() {
            return 0;
        }
        if let Some(ms) = self.frozen_ms {
            let is_lost = matches!(self.stop, Some(Stop { reason: Reason::LeaseLoss, .. }));
            return if is_lost { 0 } else { ms };
        }
        // SAFETY: see the field.
        unsafe { sys::blx_workload_lease_ms(self.pointer) }
    }
}

/// What a [`Run`] shares with the library's callbacks. Each may outlive the other.
pub(crate) struct Shared {
    pub(crate) workload: Workload,
    state: Mutex<State>,
    changed: Condvar,
}

impl Shared {
    /// # Safety
    /// `pointer` must be the argument of the callback `start` that runs now. The run's callback
    /// `finish` must call [`Shared::finish`].
    pub(crate) unsafe fn new(pointer: *const sys::blx_workload) -> Arc<Shared> {
        unsafe {
            let state = Mutex::new(State { pointer, stop: None, frozen_ms: None });
            Arc::new(Shared { workload: Workload::copy(&*pointer), state, changed: Condvar::new() })
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Call it in the callback `start`, before the program gets the run.
    pub(crate) fn freeze_lease(&self) {
        let mut state = self.state();
        state.frozen_ms = Some(state.lease_ms().max(1));
    }

    pub(crate) fn stop(&self, stop: Stop) {
        self.state().stop = Some(stop);
        self.changed.notify_all();
    }

    pub(crate) fn finish(&self) {
        *self.state() =
            State { pointer: ptr::null(), stop: Some(Stop::LEASE_LOSS), frozen_ms: None };
        self.changed.notify_all();
    }

    /// The library ignores all reports after that of the end.
    pub(crate) fn report(&self, code: c_int, why: &str) {
        let why = Text::new(why.replace(['\0', '\n'], " ")).expect("it has no NUL");
        let state = self.state();
        if !state.pointer.is_null() {
            // SAFETY: see the field. The call never blocks, and fails only for other arguments.
            unsafe { sys::blx_workload_report(state.pointer, code, why.ptr(), ptr::null_mut()) };
        }
    }
}

/// The right to run a workload at this member. Any thread may own it, also after the member's end.
///
/// **Dropping it tells the cluster that the run has ended**, and another node may start the
/// workload at once. So drop it last. A drop by a panic, or without a stop, counts as a failure,
/// after which the cluster starts the workload again.
#[must_use = "dropping a run ends it"]
pub struct Run {
    pub(crate) shared: Arc<Shared>,
    pub(crate) client: Client,
}

impl Run {
    /// Its name, arguments, token and origin.
    pub fn workload(&self) -> &Workload {
        &self.shared.workload
    }

    /// The client of the member. It still works while the member hands the workload over.
    pub fn client(&self) -> &Client {
        &self.client
    }

    /// Reports that the run serves. A start and a migration wait for this.
    pub fn ready(&self) {
        self.shared.report(sys::BLX_WORKLOAD_RUNNING, "");
    }

    /// Reports that the run should get no requests until the next [`Run::ready`].
    pub fn not_ready(&self, why: &str) {
        self.shared.report(sys::BLX_WORKLOAD_NOT_READY, why);
    }

    /// Ends the run with a failure. A migration then rolls back.
    pub fn fail(self, why: impl fmt::Display) {
        self.shared.report(sys::BLX_EFAILED, &why.to_string());
    }

    /// How long the lease still holds. Zero: the run must do nothing more. `Duration::MAX`: it needs
    /// no lease, because the workload stays.
    pub fn left(&self) -> Duration {
        match self.shared.state().lease_ms() {
            u32::MAX => Duration::MAX,
            ms => Duration::from_millis(ms.into()),
        }
    }

    /// Waits until the run must end. `None`: it has its lease, and may continue. With a timeout of
    /// zero, this is the question to ask before each piece of work.
    pub fn wait_stop(&self, timeout: Duration) -> Option<Stop> {
        let (shared, goes_on) = (&self.shared, |state: &mut State| state.stop.is_none());
        let waited = shared.changed.wait_timeout_while(shared.state(), timeout, goes_on);
        let (state, _) = waited.unwrap_or_else(PoisonError::into_inner);
        // After a pause of the process, the lease ends before the callback says so.
        if state.lease_ms() == 0 {
            return Some(Stop::LEASE_LOSS);
        }
        state.stop.clone()
    }
}

impl fmt::Debug for Run {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.debug_tuple("Run").field(self.workload()).finish()
    }
}

impl Drop for Run {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.shared.report(sys::BLX_EFAILED, "it has panicked");
        } else {
            self.shared.report(sys::BLX_WORKLOAD_STOPPED, "");
        }
    }
}

impl Txn {
    /// Guard: this member still owns the workload, with this token. It also protects the last save.
    pub fn if_owner(&mut self, workload: &Workload) -> &mut Txn {
        // A node with a NUL becomes NULL, which the transaction keeps as its error.
        let node = Text::new(&workload.node);
        self.add(&workload.name, |txn, name| {
            let node = node.as_ref().map_or(ptr::null(), Text::ptr);
            let copy =
                sys::blx_workload { name, node, token: workload.token, ..Default::default() };
            // SAFETY: the call reads only these fields, and only until it returns.
            unsafe { sys::blx_txn_if_owner(txn, &copy) }
        })
    }
}
