// SPDX-License-Identifier: Apache-2.0
//! What the conformance script does not reach: ownership, threads, members and the test cluster.
use blixard::*;
use std::path::PathBuf;
use std::time::Duration;

const LONG: Duration = Duration::from_secs(20);

struct Dir(PathBuf);

impl Drop for Dir {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

fn start(dir: &Dir) -> Result<(Node, Client)> {
    let election_timeout = Some(Duration::from_millis(100));
    let node = Node::start(&dir.0, &NodeOptions { election_timeout, ..Default::default() })?;
    let client = node.client().with_timeout(LONG);
    client.wait_ready()?;
    Ok((node, client))
}

fn member(test: &str) -> Result<(Dir, Node, Client)> {
    let dir = Dir(std::env::temp_dir().join(format!("blixard-rust.{}.{test}", std::process::id())));
    let address = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    Node::found(&dir.0, "n1", &address.to_string())?;
    let (node, client) = start(&dir)?;
    Ok((dir, node, client))
}

#[test]
fn a_client_opens_while_no_member_listens() -> Result<()> {
    let client = Client::open_no_wait(Some("unix:/nonexistent/socket"), &Default::default())?;
    let error = client.with_timeout(Duration::from_millis(500)).put("/a", "1").unwrap_err();
    assert_eq!((error.code, error.outcome), (Code::ECONNECT, Outcome::NotApplied));
    Ok(())
}

#[test]
fn types_cross_threads_as_the_headers_allow() {
    fn shared<T: Send + Sync>() {}
    fn sent<T: Send>() {}
    // The call of check() is ambiguous, and does not compile, for a type that is Sync.
    trait NotSync<Which> {
        fn check() {}
    }
    impl<T> NotSync<()> for T {}
    impl<T: Sync> NotSync<u8> for T {}

    shared::<(Client, Value, Lease, Lock, Node, Error)>();
    sent::<(Txn, Watch)>();
    <Txn as NotSync<_>>::check();
    <Watch as NotSync<_>>::check();
}

#[test]
fn handles_outlive_their_member_and_its_data_survive() -> Result<()> {
    let (dir, node, client) = member("outlive")?;
    client.put("/a", "one")?;
    let (value, mut watch) = (client.get("/a")?.clone(), client.watch("/b", Start::Now)?);
    let lock = client.lock("l", &LeaseOptions::default())?;
    assert_eq!(node.state()?.leader.as_deref(), Some("n1"));

    drop(node);
    assert_eq!(client.put("/a", "two").unwrap_err().code, Code::EUNAVAILABLE);
    drop(client);
    assert_eq!(watch.next(LONG).unwrap_err().code, Code::ECANCELED);
    drop((watch, lock));

    assert_eq!(&*value, b"one");
    let (_node, client) = start(&dir)?;
    assert_eq!(&*client.get("/a")?, b"one");
    Ok(())
}

#[test]
fn a_panic_releases_the_locks_and_leases_of_its_thread() -> Result<()> {
    let (_dir, _node, client) = member("panic")?;
    let lasting = LeaseOptions { ttl: Some(Duration::from_secs(3600)), ..Default::default() };

    let ended = std::thread::scope(|scope| {
        let hold = || {
            let (_lock, lease) = (client.lock("l", &lasting)?, client.hold(&lasting)?);
            let _watch = client.watch("/leased", Start::Now)?;
            client.put_leased("/leased", "", lease.id())?;
            panic!("a bug")
        };
        scope.spawn::<_, Result<()>>(hold).join()
    });

    assert!(ended.is_err());
    assert_eq!(client.get("/leased").unwrap_err().code, Code::ENOENT);
    client.lock("l", &lasting).map(drop)
}

#[test]
fn threads_share_a_client() -> Result<()> {
    let (_dir, _node, client) = member("threads")?;

    let winners = std::thread::scope(|scope| {
        let racers = [(); 4].map(|()| scope.spawn(|| client.put_if_absent("/a", "").is_ok()));
        racers.map(|racer| u32::from(racer.join().unwrap()))
    });

    assert_eq!(winners.iter().sum::<u32>(), 1);
    Ok(())
}

#[test]
fn paths_are_neither_cut_nor_changed() -> Result<()> {
    let (_dir, _node, client) = member("paths")?;
    client.put("/a/é%FF", "one")?;

    let single = client.delete_tree("/a\0b").unwrap_err();
    let joint = client.commit(Txn::new().if_exists("/a\0b").delete_tree("/a")).unwrap_err();

    for error in [single, joint] {
        assert_eq!((error.code, error.outcome), (Code::EINVAL, Outcome::NotApplied));
    }
    let name = &client.list("/a")?.0[0].name;
    assert_eq!(&*client.get(&format!("/a/{name}"))?, b"one");
    Ok(())
}

#[test]
fn values_end_with_their_lease_election_or_time() -> Result<()> {
    let (_dir, _node, client) = member("leases")?;
    let lease = client.hold(&LeaseOptions::default())?;
    let office = client.elect("chief", "me", &LeaseOptions::default())?;
    client.commit(Txn::new().put_leased("/leased", "", lease.id()))?;
    assert!(!lease.left().is_zero() && !office.left().is_zero());
    assert_eq!(client.elected("chief")?.create_revision(), office.fence());

    drop((lease, office));
    let revision = client.put_expiring("/short", "", Duration::from_millis(100))?;

    assert_eq!(client.get("/leased").unwrap_err().code, Code::ENOENT);
    assert_eq!(client.elected("chief").unwrap_err().code, Code::ENOENT);
    let event = client.watch("/short", Start::Revision(revision + 1))?.next(LONG)?;
    assert_eq!(event.kind, EventKind::Delete);
    Ok(())
}

#[test]
fn a_watch_resumes_from_its_position() -> Result<()> {
    let (_dir, _node, client) = member("position")?;
    let mut watch = client.watch("/*", Start::Now)?;
    watch.fd()?;
    assert_eq!(watch.next(Duration::ZERO).unwrap_err().code, Code::ETIMEOUT);
    client.put("/a", "")?;
    client.put("/b", "")?;

    assert_eq!(watch.next(LONG)?.path, "/a");

    let mut resumed = client.watch("/*", Start::Position(&watch.position()?))?;
    assert_eq!(resumed.next(LONG)?.path, "/b");
    Ok(())
}

#[cfg(feature = "sim")]
#[test]
fn a_test_cluster_lives_as_long_as_its_client() -> Result<()> {
    let client = TestCluster::new(3)?.client(TestCluster::ALL)?.with_timeout(LONG);

    client.put("/a", "one")?;

    assert_eq!(&*client.get("/a")?, b"one");
    Ok(())
}

#[cfg(feature = "sim")]
#[test]
fn a_test_cluster_has_faults_in_virtual_time() -> Result<()> {
    // SAFETY: everything stays in this thread.
    let cluster = unsafe { TestCluster::in_virtual_time(3, 1)? };
    let old = cluster.leader()?;
    let client = cluster.client(old)?;
    client.put("/a", "one")?;

    cluster.cut(old, TestCluster::ALL)?;
    cluster.sleep(Duration::from_secs(2))?;
    assert_ne!(cluster.leader()?, old);
    assert_eq!(client.get("/a").unwrap_err().code, Code::ENOQUORUM);
    assert_eq!(&*client.with_consistency(Consistency::Local).get("/a")?, b"one");

    cluster.heal()?;
    cluster.power_off(TestCluster::ALL)?;
    cluster.disk_fault(old, DiskFault::ReadError)?;
    assert!(cluster.restart(old).is_err());
    cluster.restart(TestCluster::ALL)?;
    client.wait_ready()?;
    assert_eq!(&*client.get("/a")?, b"one");
    Ok(())
}

#[cfg(feature = "sim")]
#[test]
fn a_test_cluster_hands_a_workload_over() -> Result<()> {
    let cluster = TestCluster::new(3)?;
    let client = cluster.client(3)?.with_timeout(LONG);
    let (sender, ends) = std::sync::mpsc::sync_channel(8);
    for member in 1..=2 {
        let sender = sender.clone();
        cluster.add_driver(member, "d", move |run: Run| {
            let (sender, blocked) =
                (sender.clone(), run.client().put("/a", "").map_err(|e| e.code));
            std::thread::spawn(move || {
                run.ready();
                let reason = run.wait_stop(10 * LONG).map(|stop| stop.reason);
                let has_saved = !run.left().is_zero()
                    && run.client().commit(Txn::new().if_owner(run.workload())).is_ok();
                sender.send((blocked, reason, has_saved)).unwrap();
            });
        })?;
    }
    let until = std::time::Instant::now() + LONG;
    let start = |node| {
        client.define_workload("w", "d", &[], None)?;
        client.start_service("w", node)
    };
    while let Err(error) = start(Some("n1")) {
        assert!(std::time::Instant::now() < until, "{error}");
        cluster.sleep(Duration::from_millis(20))?; // until the nodes are registered
    }

    cluster.stop(1)?;
    assert_eq!(ends.recv_timeout(LONG), Ok((Err(Code::EINVAL), Some(Reason::HandOver), true)));
    client.start_service("w", None)?; // waits until it runs again
    drop(cluster);
    assert_eq!(ends.recv_timeout(LONG), Ok((Err(Code::EINVAL), Some(Reason::LeaseLoss), false)));
    Ok(())
}

#[test]
fn values_are_read_as_by_the_command() -> blixard::Result<()> {
    use blixard::parse;
    assert_eq!(parse::duration("1h30m")?.as_secs(), 5400);
    assert_eq!((parse::bytes("1.5KiB")?, parse::millicpus("0.5")?), (1536, 500));
    assert_eq!(parse::duration("30").unwrap_err().code, blixard::Code::EINVAL);
    Ok(())
}
