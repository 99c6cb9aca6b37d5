// SPDX-License-Identifier: Apache-2.0
//! Watches.
use crate::error::{call, Code, Error, Result};
use crate::raw::{self, Owned, Text};
use crate::{sys, Client};
use std::os::unix::io::BorrowedFd;
use std::time::Duration;

/// Where a watch starts.
#[derive(Clone, Copy, Debug)]
pub enum Start<'a> {
    /// With the changes after the open.
    Now,
    /// With the changes of this revision. 0 is the same as `Now`.
    Revision(u64),
    /// After a text of [`Watch::position`].
    Position(&'a str),
}

/// What happened to a path.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EventKind {
    /// A value was set.
    Put,
    /// A value was removed.
    Delete,
}

/// A change.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Event {
    /// What happened.
    pub kind: EventKind,
    /// The path that changed.
    pub path: String,
    /// The new value; `None` for a delete.
    pub value: Option<Vec<u8>>,
    /// The revision of the transaction.
    pub revision: u64,
    /// Whether another event of the same transaction follows.
    pub more: bool,
}

/// Reports each change of a pattern once, in commit order. It is `Send`, but not `Sync`:
///
/// ```compile_fail
/// fn shared<T: Sync>() {}
/// shared::<blixard::Watch>();
/// ```
pub struct Watch {
    handle: Owned<sys::blx_watch>, // dropped before the client
    _client: Client,
}

impl Client {
    /// Opens a watch. In `pattern`, `*` matches within a component, and `**` any components.
    pub fn watch(&self, pattern: &str, start: Start) -> Result<Watch> {
        let (from_revision, position) = match start {
            Start::Now => (0, None),
            Start::Revision(revision) => (revision, None),
            Start::Position(position) => (0, Some(position)),
        };
        let (pattern, position) = (Text::new(pattern)?, Text::optional(position)?);
        let opts = sys::blx_watch_opts {
            from_revision,
            from_position: position.ptr(),
            timeout_ms: self.timeout_ms,
            ..Default::default()
        };
        // SAFETY: the texts outlive the call, and the watch keeps the client.
        let handle = unsafe {
            Owned::make(|ret, e| sys::blx_watch_open(self.as_ptr(), pattern.ptr(), &opts, ret, e))?
        };
        Ok(Watch { handle, _client: self.clone() })
    }
}

// SAFETY, for all calls: `&mut self` excludes other calls, so the event stays valid until copied.
impl Watch {
    /// Returns the next change. A timeout of zero does not wait; `Duration::MAX` has no limit.
    ///
    /// `ETIMEOUT`: no change yet. Any other error ends the watch. `ECOMPACTED`: unread changes were
    /// discarded; read the current state, and open a new watch.
    pub fn next(&mut self, timeout: Duration) -> Result<Event> {
        let (watch, mut event) = (self.handle.ptr(), sys::blx_event::default());
        call(|e| unsafe { sys::blx_watch_next(watch, raw::ms(timeout), &mut event, e) })?;
        let kind = match event.kind {
            sys::BLX_EVENT_PUT => EventKind::Put,
            sys::BLX_EVENT_DELETE => EventKind::Delete,
            // This crate asks for neither progress nor audit.
            _ => {
                let error = Error::local(Code::ECOMPACTED, "watch: changes were discarded".into());
                return Err(Error { revision: event.revision, ..error });
            }
        };
        let value = unsafe { raw::bytes(event.value, event.value_len) };
        Ok(Event {
            kind,
            path: unsafe { raw::text(event.path) },
            value: (kind == EventKind::Put).then(|| value.to_vec()),
            revision: event.revision,
            more: event.more != 0,
        })
    }

    /// Returns the position after the last event, for [`Start::Position`].
    pub fn position(&mut self) -> Result<String> {
        let (watch, mut text) = (self.handle.ptr(), [0; sys::BLX_WATCH_POSITION_SIZE]);
        call(|e| unsafe { sys::blx_watch_position(watch, text.as_mut_ptr(), text.len(), e) })?;
        Ok(unsafe { raw::text(text.as_ptr()) })
    }

    /// Returns a descriptor for an event loop. When it is readable, call [`Watch::next`] with a
    /// timeout of zero until that returns `ETIMEOUT`. It stays the same while the watch lives.
    pub fn fd(&mut self) -> Result<BorrowedFd<'_>> {
        let fd = unsafe { sys::blx_watch_fd(self.handle.ptr()) };
        call(|_| fd)?;
        Ok(unsafe { BorrowedFd::borrow_raw(fd) })
    }
}
