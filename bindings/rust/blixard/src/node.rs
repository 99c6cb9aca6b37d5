// SPDX-License-Identifier: Apache-2.0
//! A member in this process.
use crate::client::Source;
use crate::error::{call, Result};
use crate::raw::{self, Owned, Text};
use crate::{sys, Client};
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
}

/// A member that runs on a thread of the library. Dropping it stops it. Its data directory stays
/// locked until its clients are dropped too.
#[must_use = "dropping a member stops it"]
pub struct Node(Arc<Owned<sys::blx_node>>);

impl Source for Owned<sys::blx_node> {
    fn client(&self) -> *mut sys::blx_client {
        // SAFETY: the handle is valid.
        unsafe { sys::blx_node_client(self.ptr()) }
    }
}

// SAFETY, for all calls: the library borrows its arguments only until it returns.
impl Node {
    /// Creates the data directory of the only member of a new cluster. `address` is `HOST:PORT`.
    /// `EINUSE`: the directory already holds a member.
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
        let dir = Text::new(data_dir)?;
        let (socket, listen) = (Text::optional(options.socket)?, Text::optional(options.listen)?);
        let opts = sys::blx_node_opts {
            data_dir: dir.ptr(),
            socket_path: socket.ptr(),
            listen: listen.ptr(),
            election_timeout_ms: raw::ms_or_default(options.election_timeout),
            ..Default::default()
        };
        let node = unsafe { Owned::make(|ret, e| sys::blx_node_create(&opts, ret, e))? };
        call(|e| unsafe { sys::blx_node_start(node.ptr(), e) })?;
        Ok(Node(Arc::new(node)))
    }

    /// Returns the client of this member. After a stop its calls fail with `EUNAVAILABLE`.
    pub fn client(&self) -> Client {
        Client::of(self.0.clone())
    }

    /// Returns the state, or the failure that has stopped the member.
    pub fn state(&self) -> Result<NodeState> {
        let mut state = sys::blx_node_state::default();
        call(|e| unsafe { sys::blx_node_failure(self.0.ptr(), e) })?;
        call(|_| unsafe { sys::blx_node_state_get(self.0.ptr(), &mut state) })?;
        Ok(NodeState {
            name: unsafe { raw::text(state.name.as_ptr()) },
            leader: (state.leader[0] != 0).then(|| unsafe { raw::text(state.leader.as_ptr()) }),
            revision: state.revision,
            is_removed: state.is_removed != 0,
        })
    }

    /// Stops the member; a leader first hands over. `ETIMEOUT`: it did not end within 5 s.
    pub fn stop(&self) -> Result<()> {
        call(|e| unsafe { sys::blx_node_stop(self.0.ptr(), 0, e) })
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        // A program that needs the result calls stop() itself.
        let _ = self.stop();
    }
}
