// SPDX-License-Identifier: Apache-2.0
//! A member in this process.
use crate::client::Source;
use crate::driver::{self, Registration};
use crate::error::{call, Result};
use crate::raw::{self, Owned, Text};
use crate::{sys, Client, Driver};
use std::mem::ManuallyDrop;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// Options of [`Node::start`].
#[derive(Clone, Debug, Default)]
pub struct NodeOptions<'a> {
    /// A unix socket for other programs.
    pub socket: Option<&'a Path>,
    /// `HOST:PORT` to listen at, if it differs from the address that the others use.
    pub listen: Option<&'a str>,
    /// Default 1 s.
    pub election_timeout: Option<Duration>,
}

/// The current state of a member.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct NodeState {
    /// The name of this member.
    pub name: String,
    /// The name of the leader, if one is known.
    pub leader: Option<String>,
    /// The revision of its replica.
    pub revision: u64,
    /// Whether it was removed from the cluster.
    pub is_removed: bool,
    /// Whether it can take work: see [`Node::wait_ready`].
    pub is_ready: bool,
}

/// Prepares the start of a member: see [`Node::builder`].
///
/// [`bootstrap`](Self::bootstrap), [`join`](Self::join) or [`bundle`](Self::bundle) makes the data
/// directory at the first start. Later starts take the same calls, and only check that the directory
/// is of that member and that cluster.
#[must_use = "only start() runs the member"]
pub struct NodeBuilder<'a> {
    data_dir: &'a Path,
    options: NodeOptions<'a>,
    /// The name of a member that bootstraps.
    name: Option<&'a str>,
    address: Option<&'a str>,
    token: Option<&'a str>,
    bundle: Option<&'a Path>,
    watermark: Option<&'a Path>,
    drivers: Vec<(&'a str, Box<dyn Driver>)>,
}

impl<'a> NodeBuilder<'a> {
    /// Sets the options of [`Node::start`].
    pub fn options(self, options: &NodeOptions<'a>) -> Self {
        NodeBuilder { options: options.clone(), ..self }
    }

    /// The member is the only one of a new cluster. `address` is `HOST:PORT`. The first start
    /// listens there for 2.5 s, and fails with `ECLUSTER` if it finds signs of an earlier cluster.
    pub fn bootstrap(self, name: &'a str, address: &'a str) -> Self {
        NodeBuilder { name: Some(name), address: Some(address), ..self }
    }

    /// The member joins with a token of [`Client::create_token`]. `address` is `HOST:PORT`.
    pub fn join(self, token: &'a str, address: &'a str) -> Self {
        NodeBuilder { token: Some(token), address: Some(address), ..self }
    }

    /// The member is one of several initial ones, by a file of `blixard cluster init --bundle`.
    pub fn bundle(self, file: &'a Path) -> Self {
        NodeBuilder { bundle: Some(file), ..self }
    }

    /// A small file on another disk than the data directory. It keeps a member that has lost that
    /// directory from bootstrapping a second cluster.
    pub fn watermark(self, file: &'a Path) -> Self {
        NodeBuilder { watermark: Some(file), ..self }
    }

    /// The member runs the workloads that are defined with this name of a driver.
    pub fn driver(mut self, name: &'a str, driver: impl Driver) -> Self {
        self.drivers.push((name, Box::new(driver)));
        self
    }

    fn create(&self) -> Result<Owned<sys::blx_node>> {
        let (dir, options) = (Text::new(self.data_dir)?, &self.options);
        let (socket, listen) = (Text::optional(options.socket)?, Text::optional(options.listen)?);
        let (name, address) = (Text::optional(self.name)?, Text::optional(self.address)?);
        let (token, bundle) = (Text::optional(self.token)?, Text::optional(self.bundle)?);
        let watermark = Text::optional(self.watermark)?;
        let opts = sys::blx_node_opts {
            data_dir: dir.ptr(),
            socket_path: socket.ptr(),
            listen: listen.ptr(),
            election_timeout_ms: raw::ms_or_default(options.election_timeout),
            flags: if self.name.is_some() { sys::BLX_NODE_BOOTSTRAP } else { 0 },
            name: name.ptr(),
            address: address.ptr(),
            token: token.ptr(),
            bundle: bundle.ptr(),
            watermark_path: watermark.ptr(),
            ..Default::default()
        };
        // SAFETY: the texts outlive the call.
        unsafe { Owned::make(|ret, e| sys::blx_node_create(&opts, ret, e)) }
    }

    /// Starts the member. The errors are those of [`Node::start`], and at the first start those of
    /// `blx_node_create()`. After a failure, start again with the same calls.
    pub fn start(self) -> Result<Node> {
        let mut node = Node { handle: Arc::new(self.create()?), drivers: Vec::new() };
        for (name, driver) in self.drivers {
            // SAFETY: the handle is valid.
            let added = Registration::new(node.client(), name, driver, true, |opts, e| unsafe {
                sys::blx_node_add_driver(node.handle.ptr(), opts, e)
            });
            node.drivers.push(added?);
        }
        // SAFETY: the handle is valid.
        call(|e| unsafe { sys::blx_node_start(node.handle.ptr(), e) })?;
        Ok(node)
    }
}

/// A member that runs on a thread of the library. Dropping it stops it, and then drops its drivers.
/// After a drop in a method of a driver, another thread does that. The data directory stays locked
/// until the clients and runs of the member are dropped too.
#[must_use = "dropping a member stops it"]
pub struct Node {
    handle: Arc<Owned<sys::blx_node>>,
    drivers: Vec<Registration>,
}

impl Source for Owned<sys::blx_node> {
    fn client(&self) -> *mut sys::blx_client {
        // SAFETY: the handle is valid.
        unsafe { sys::blx_node_client(self.ptr()) }
    }
}

// SAFETY, for all calls: the library borrows its arguments only until it returns.
impl Node {
    /// Creates the data directory of the only member of a new cluster. `address` is `HOST:PORT`.
    /// `EINUSE`: the directory already holds a member. It is for installers, and looks for no signs
    /// of an earlier cluster. A daemon uses [`NodeBuilder::bootstrap`].
    pub fn found(data_dir: &Path, name: &str, address: &str) -> Result<()> {
        let (dir, name, address) = (Text::new(data_dir)?, Text::new(name)?, Text::new(address)?);
        let member =
            sys::blx_member { name: name.ptr(), address: address.ptr(), ..Default::default() };
        let opts = sys::blx_init_opts {
            data_dir: dir.ptr(),
            members: &member,
            members_count: 1,
            ..Default::default()
        };
        call(|e| unsafe { sys::blx_cluster_init(&opts, e) })
    }

    /// Creates the data directory of one of several founders, from a file of
    /// `blixard cluster init --bundle`. Removes the file.
    pub fn found_from(data_dir: &Path, bundle: &Path) -> Result<()> {
        let (dir, from) = (Text::new(data_dir)?, Text::new(bundle)?);
        let opts =
            sys::blx_init_opts { data_dir: dir.ptr(), from: from.ptr(), ..Default::default() };
        call(|e| unsafe { sys::blx_cluster_init(&opts, e) })
    }

    /// Joins a running cluster with a token, and creates the data directory.
    pub fn join(data_dir: &Path, token: &str, address: &str) -> Result<()> {
        let (dir, token, address) = (Text::new(data_dir)?, Text::new(token)?, Text::new(address)?);
        let opts = sys::blx_join_opts {
            data_dir: dir.ptr(),
            token: token.ptr(),
            address: address.ptr(),
            ..Default::default()
        };
        call(|e| unsafe { sys::blx_cluster_join(&opts, e) })
    }

    /// Recovers the member from its data directory, and connects it to its cluster. `ENOENT`: the
    /// directory holds no member. `EINUSE`: the directory or the address is in use.
    pub fn start(data_dir: &Path, options: &NodeOptions) -> Result<Node> {
        Node::builder(data_dir).options(options).start()
    }

    /// Begins a start that can also make the data directory, and add drivers.
    pub fn builder(data_dir: &Path) -> NodeBuilder<'_> {
        NodeBuilder {
            data_dir,
            options: NodeOptions::default(),
            name: None,
            address: None,
            token: None,
            bundle: None,
            watermark: None,
            drivers: Vec::new(),
        }
    }

    /// Waits until the member can take work: it has caught up, it votes if it has joined as a voter,
    /// and the cluster can give workloads to its drivers. `ETIMEOUT` says what is missing.
    pub fn wait_ready(&self, timeout: Duration) -> Result<()> {
        let ms = raw::ms_or_default(Some(timeout));
        call(|e| unsafe { sys::blx_node_ready_wait(self.handle.ptr(), ms, e) })
    }

    /// Returns the client of this member. After a stop its calls fail with `EUNAVAILABLE`.
    pub fn client(&self) -> Client {
        Client::of(self.handle.clone())
    }

    /// Returns the state, or the failure that has stopped the member.
    pub fn state(&self) -> Result<NodeState> {
        let mut state = sys::blx_node_state::default();
        call(|e| unsafe { sys::blx_node_failure(self.handle.ptr(), e) })?;
        call(|_| unsafe { sys::blx_node_state_get(self.handle.ptr(), &mut state) })?;
        Ok(NodeState {
            name: unsafe { raw::text(state.name.as_ptr()) },
            leader: (state.leader[0] != 0).then(|| unsafe { raw::text(state.leader.as_ptr()) }),
            revision: state.revision,
            is_removed: state.is_removed != 0,
            is_ready: state.is_ready != 0,
        })
    }

    /// Removes the member from its cluster for good, after its workloads have migrated for at most
    /// `drain`. Drop it afterwards. Repeat the call after a failure.
    pub fn leave(&self, drain: Duration) -> Result<()> {
        let opts =
            sys::blx_leave_opts { drain_ms: raw::ms_or_default(Some(drain)), ..Default::default() };
        call(|e| unsafe { sys::blx_node_leave(self.handle.ptr(), &opts, e) })
    }

    /// Stops the member. Its runs first get their stop and can save their state, and a leader hands
    /// over. `ETIMEOUT`: it did not end within 5 s after that. `EINVAL` in a method of its driver.
    /// `ENOQUORUM`: it has stopped, but its runs had no leader, and could not save in the store.
    pub fn stop(&self) -> Result<()> {
        call(|e| unsafe { sys::blx_node_stop(self.handle.ptr(), 0, e) })
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        if driver::is_in_driver() {
            // The member's thread cannot wait for its own end. Without a new thread, the drop of
            // `rest` would come here again, so the member then keeps running.
            let drivers = std::mem::take(&mut self.drivers);
            let rest = ManuallyDrop::new(Node { handle: self.handle.clone(), drivers });
            let _ = std::thread::Builder::new().spawn(|| drop(ManuallyDrop::into_inner(rest)));
            return;
        }
        // A program that needs the result calls stop() itself.
        let _ = self.stop();
    }
}
