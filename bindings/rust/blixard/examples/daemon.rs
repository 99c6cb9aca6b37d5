// SPDX-License-Identifier: Apache-2.0
//! A daemon whose copies agree on which of them works. Each copy is a member of the cluster.
//!
//!     daemon DATA_DIR HOST:PORT    the first start founds a cluster of one
//!     daemon DATA_DIR NAME.bundle  the first start takes a file of "blixard cluster init --bundle"
//!
//! Other programs reach the member at DATA_DIR.sock. It is safe to kill the daemon at any time.
//! If DATA_DIR is lost, DATA_DIR.watermark prevents a second cluster.
use blixard::{Client, Code, LeaseOptions, Lock, Node, NodeOptions, Result, Txn};
use std::path::Path;
use std::time::Duration;

const COUNTER: &str = "/daemon/counter";
const PERIOD: Duration = Duration::from_millis(500);

fn start(data_dir: &str, origin: &str) -> Result<Node> {
    let (dir, socket) = (Path::new(data_dir), format!("{data_dir}.sock"));
    let watermark = format!("{data_dir}.watermark");
    let builder = Node::builder(dir)
        .options(&NodeOptions { socket: Some(Path::new(&socket)), ..Default::default() })
        .watermark(Path::new(&watermark));
    if origin.ends_with(".bundle") {
        builder.bundle(Path::new(origin)).start()
    } else {
        builder.bootstrap("n1", origin).start()
    }
}

/// Counts until an error. The guard keeps a copy that has lost the lock from writing.
fn work(client: &Client, lock: &Lock) -> Result<()> {
    loop {
        let (count, revision) = match client.get(COUNTER) {
            Ok(value) => (String::from_utf8_lossy(&value).parse().unwrap_or(0), value.revision()),
            Err(error) if error.code == Code::ENOENT => (0u64, 0),
            Err(error) => return Err(error),
        };
        let next = (count + 1).to_string();
        client
            .commit(Txn::new().if_held(lock).if_revision(COUNTER, revision).put(COUNTER, &next))?;
        println!("counted to {next}");
        std::thread::sleep(PERIOD);
    }
}

fn run(data_dir: &str, origin: &str) -> Result<()> {
    let node = start(data_dir, origin)?;
    let client = node.client();
    loop {
        let name = node.state()?.name;
        let turn = client.wait_ready().and_then(|()| {
            let options = LeaseOptions { ttl: Some(Duration::from_secs(3)), holder: Some(&name) };
            work(&client, &client.with_timeout(Duration::MAX).lock("daemon", &options)?)
        });
        // The next turn reads the counter again, so an unknown outcome does no harm.
        if let Err(error) = turn {
            eprintln!("{name}: {error}");
            std::thread::sleep(PERIOD);
        }
    }
}

fn main() {
    match &std::env::args().collect::<Vec<_>>()[..] {
        [_, data_dir, origin] => run(data_dir, origin).unwrap_or_else(|e| eprintln!("daemon: {e}")),
        _ => eprintln!("usage: daemon DATA_DIR HOST:PORT|NAME.bundle"),
    }
    std::process::exit(1);
}
