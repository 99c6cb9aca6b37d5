// SPDX-License-Identifier: Apache-2.0
//! A replicated store with transactions, watches, leases and locks: libblixard for Rust.
//!
//! [`Client::open`] connects to a member, and [`Node`] runs one in this process. Calls block. Each
//! handle ends when it is dropped, and keeps alive what it depends on.
//!
//! ```no_run
//! # fn main() -> blixard::Result<()> {
//! let client = blixard::Client::open("unix:/run/blixard/blixard.sock")?;
//! let revision = client.put("/app/port", "8080")?;
//! assert_eq!(client.get("/app/port")?.revision(), revision);
//! # Ok(())
//! # }
//! ```
#![warn(missing_docs)]

mod client;
#[cfg(feature = "member")]
mod driver;
mod error;
mod lease;
mod members;
#[cfg(feature = "member")]
mod node;
pub mod parse;
mod raw;
#[cfg(feature = "member")]
mod run;
mod services;
mod store;
#[cfg(feature = "sim")]
mod testcluster;
mod txn;
mod watch;

pub use blixard_sys as sys;
pub use client::{Client, ClientOptions, Consistency};
#[cfg(feature = "member")]
pub use driver::{Acceptance, Driver};
pub use error::{Code, Error, Outcome, Result};
pub use lease::{Lease, LeaseId, LeaseOptions, Lock};
pub use members::Role;
#[cfg(feature = "member")]
pub use node::{Node, NodeBuilder, NodeOptions, NodeState};
#[cfg(feature = "member")]
pub use run::{Reason, Run, Stop, Workload};
pub use store::{Entry, Value};
#[cfg(feature = "sim")]
pub use testcluster::{DiskFault, TestCluster};
pub use txn::{OpResult, Txn, TxnResult};
pub use watch::{Event, EventKind, Start, Watch};
