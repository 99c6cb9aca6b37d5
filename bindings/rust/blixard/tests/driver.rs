// SPDX-License-Identifier: Apache-2.0
//! Members that join and leave, drivers, and calls in the wrong order.
#![forbid(unsafe_code)]
use blixard::*;
use std::path::PathBuf;
use std::sync::mpsc::{channel, Receiver, Sender};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, Instant};

const LONG: Duration = Duration::from_secs(60);

struct Host {
    dir: PathBuf,
    address: String,
}

impl Host {
    fn new(name: &str) -> Host {
        let dir = std::env::temp_dir().join(format!("blixard-rust.{}.{name}", std::process::id()));
        let address = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
        Host { dir, address: address.to_string() }
    }

    fn builder(&self) -> NodeBuilder<'_> {
        let election_timeout = Some(Duration::from_millis(500));
        Node::builder(&self.dir).options(&NodeOptions { election_timeout, ..Default::default() })
    }

    /// Starts the only member of a new cluster, and defines the workload "w" there.
    fn alone(&self, driver: impl Driver) -> Result<(Node, Client)> {
        Node::found(&self.dir, "n1", &self.address)?;
        let (node, client) = ready(self.builder().driver("d", driver))?;
        client.define_workload("w", "d", &["one", "two"], Some(r#"{"stop_timeout": 2000}"#))?;
        Ok((node, client))
    }

    fn join(&self, cluster: &Client, name: &str, driver: impl Driver) -> Result<(Node, Client)> {
        let token = cluster.create_token(name, Role::Voter, None)?;
        ready(self.builder().join(&token, &self.address).driver("d", driver))
    }

    /// Polls, because no event tells that another thread has unlocked the directory.
    fn wait_until_unlocked(&self) {
        let began = Instant::now();
        while let Err(error) = self.builder().start() {
            assert!(error.code == Code::EINUSE && began.elapsed() < LONG, "{error}");
            thread::sleep(Duration::from_millis(20));
        }
    }
}

impl Drop for Host {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.dir);
    }
}

fn ready(builder: NodeBuilder) -> Result<(Node, Client)> {
    let node = builder.start()?;
    node.wait_ready(LONG)?;
    let client = node.client().with_timeout(LONG);
    Ok((node, client))
}

/// A driver that gives its runs to the test.
fn forwarder() -> (impl Driver, Receiver<Run>) {
    let (sender, runs) = channel();
    let sender = Mutex::new(sender);
    let driver = move |run: Run| {
        run.ready();
        let _ = sender.lock().unwrap().send(run);
    };
    (driver, runs)
}

/// A driver whose runs append the name of their node to a value when they stop.
fn traveler(log: &Sender<(Workload, Stop)>) -> impl Driver + use<> {
    let log = Mutex::new(log.clone());
    move |run: Run| {
        let log = log.lock().unwrap().clone();
        thread::spawn(move || {
            let (client, workload) = (run.client().with_timeout(LONG), run.workload().clone());
            let mut way = client.get("/way").unwrap().to_vec();
            run.ready();
            let stop = run.wait_stop(Duration::MAX).unwrap();
            way.extend(workload.node.bytes());
            client.commit(Txn::new().if_owner(&workload).put("/way", way)).unwrap();
            log.send((workload, stop)).unwrap();
        });
    }
}

#[test]
fn runs_and_drivers_cross_threads() {
    fn shared<T: Send + Sync>() {}
    shared::<(Run, Workload, Stop, NodeBuilder)>();
}

#[test]
fn members_bootstrap_join_change_and_leave() -> Result<()> {
    let hosts = ["m1", "m2", "m3"].map(Host::new);
    let first = || ready(hosts[0].builder().bootstrap("n1", &hosts[0].address));
    first()?.1.put("/a", "one")?;
    let (_n1, client) = first()?;
    let token = client.create_token("n2", Role::Learner, Some(LONG))?;
    assert_eq!(client.create_token("n2", Role::Voter, None).unwrap_err().code, Code::EEXIST);
    let (n2, second) = ready(hosts[1].builder().join(&token, &hosts[1].address))?;
    assert_eq!(&*second.get("/a")?, b"one");
    assert!(client.status()?.contains("\"learner\"") && n2.state()?.is_ready);

    client.promote_member("n2")?;
    assert!(!client.status()?.contains("\"learner\""));
    client.transfer_leadership(Some("n2"))?;
    second.wait_ready()?;
    assert_eq!(n2.state()?.leader.as_deref(), Some("n2"));
    let taken = second.set_member_address("n1", &hosts[1].address).unwrap_err();
    assert_eq!(taken.code, Code::EEXIST);

    let (n3, _) = hosts[2].join(&second, "n3", drop::<Run>)?;
    n3.leave(LONG)?;
    second.demote_member("n1")?;
    assert!(second.status()?.contains("\"learner\""));
    second.remove_member("n1")?;
    for name in ["n1", "n3"] {
        assert_eq!(second.remove_member(name).unwrap_err().code, Code::ENOTMEMBER);
    }
    Ok(())
}

#[test]
fn a_workload_keeps_its_state_over_a_migration_and_a_handover() -> Result<()> {
    let (hosts, (sender, log)) = (["w1", "w2", "w3"].map(Host::new), channel());
    let (_n1, client) = hosts[0].alone(traveler(&sender))?;
    let (n2, _) = hosts[1].join(&client, "n2", traveler(&sender))?;
    let token = client.create_token("n3", Role::Voter, None)?;
    let _n3 = ready(hosts[2].builder().join(&token, &hosts[2].address))?;
    client.put("/way", "")?;

    client.start_service("w", Some("n1"))?;
    client.migrate_service("w", "n2")?;
    n2.stop()?;
    client.start_service("w", None)?; // waits until it runs again
    client.stop_service("w")?;

    let [a, b, c] = [(); 3].map(|()| log.recv_timeout(LONG).unwrap());
    assert_eq!(&*client.get("/way")?, b"n1n2n1");
    assert_eq!((&a.0.args[..], a.0.stop_timeout.as_secs()), (&["one".into(), "two".into()][..], 2));
    assert_eq!((a.1.reason, a.1.to.as_deref()), (Reason::Migration, Some("n2")));
    assert_eq!((b.0.reason, b.0.from.as_deref()), (Reason::Migration, Some("n1")));
    assert_eq!((b.1.reason, c.1.reason), (Reason::HandOver, Reason::Request));
    assert!(a.0.token < b.0.token && b.0.token < c.0.token);
    let late = client.commit(Txn::new().if_owner(&c.0).put("/way", "")).unwrap_err();
    assert_eq!(late.code, Code::ECONFLICT);
    client.remove_service("w")
}

/// Gives its answers in turn, and repeats the last one. `None` is a panic.
struct Unwilling(Arc<Mutex<Vec<Option<Acceptance>>>>);

impl Driver for Unwilling {
    fn start(&self, run: Run) {
        run.fail("no\0 disk");
    }

    fn can_accept(&self, _: &Workload) -> Acceptance {
        let mut answers = self.0.lock().unwrap();
        let answer = if answers.len() > 1 { answers.remove(0) } else { answers[0].clone() };
        drop(answers);
        answer.expect("as the test wants")
    }
}

#[test]
fn a_refusal_a_panic_and_a_failed_start_leave_the_workload_at_its_node() -> Result<()> {
    let (hosts, (sender, _log)) = (["r1", "r2"].map(Host::new), channel());
    let (_n1, client) = hosts[0].alone(traveler(&sender))?;
    let long = Acceptance::No(format!("full {}", "é".repeat(300)));
    let answers = Arc::new(Mutex::new(Vec::new()));
    let _n2 = hosts[1].join(&client, "n2", Unwilling(answers.clone()))?;
    client.put("/way", "")?;
    client.start_service("w", Some("n1"))?;

    let cases = [(Some(long), "full"), (None, "panicked"), (Some(Acceptance::Yes), "no  disk")];
    for (answer, cause) in cases {
        *answers.lock().unwrap() = vec![Some(Acceptance::Later), answer];
        let error = client.migrate_service("w", "n2").unwrap_err();
        assert!(error.code == Code::EMIGRATION && error.message.contains(cause), "{error}");
    }

    client.start_service("w", Some("n1"))?;
    client.stop_service("w")
}

/// The payload of a panic that panics again when it is dropped.
struct Bomb;

impl Drop for Bomb {
    fn drop(&mut self) {
        panic!("the payload was dropped");
    }
}

#[test]
fn a_panic_in_start_fails_the_run_and_not_the_process() -> Result<()> {
    let host = Host::new("panic");
    let (_node, client) = host.alone(|_run: Run| std::panic::panic_any(Bomb))?;

    let error = client.start_service("w", None).unwrap_err();

    assert!(error.code == Code::EFAILED && error.message.contains("panicked"), "{error}");
    client.put("/a", "").map(drop)
}

struct Panicking<D>(D, Mutex<Sender<Reason>>);

impl<D: Driver> Driver for Panicking<D> {
    fn start(&self, run: Run) {
        self.0.start(run);
        panic!("after the run has gone to another thread");
    }

    fn stop(&self, _: &Workload, stop: &Stop) {
        self.1.lock().unwrap().send(stop.reason).unwrap();
        panic!("in stop");
    }
}

#[test]
fn a_run_that_ignores_its_stop_loses_its_lease_and_outlives_its_member() -> Result<()> {
    let (host, (driver, runs), (sender, stops)) = (Host::new("late"), forwarder(), channel());
    let (node, client) = host.alone(Panicking(driver, Mutex::new(sender)))?;
    client.start_service("w", None)?;
    let run = runs.recv_timeout(LONG).unwrap();
    assert!(run.wait_stop(Duration::ZERO).is_none() && !run.left().is_zero());

    drop((node, client));

    assert_eq!(stops.iter().collect::<Vec<_>>(), [Reason::HandOver, Reason::LeaseLoss]);
    assert_eq!(
        (run.wait_stop(LONG).unwrap().reason, run.left()),
        (Reason::LeaseLoss, Duration::ZERO)
    );
    run.not_ready("too late");
    assert_eq!(run.client().put("/a", "").unwrap_err().code, Code::EUNAVAILABLE);
    run.fail("too late");
    host.builder().start().map(drop)
}

#[test]
fn a_driver_may_drop_its_member_and_its_handles() -> Result<()> {
    let (host, (sender, codes)) = (Host::new("inside"), channel());
    let slot = Arc::new(Mutex::new(None::<(Node, Lock, Watch, Sender<_>)>));
    let own = slot.clone();
    let (node, client) = host.alone(move |run: Run| {
        if let Some((node, _lock, _watch, sender)) = own.lock().unwrap().take() {
            let results =
                [node.stop(), node.wait_ready(LONG), run.client().put("/a", "").map(drop)];
            sender.send(results.map(|result| result.unwrap_err().code)).unwrap();
        }
    })?;
    let lock = client.lock("l", &LeaseOptions::default())?;
    *slot.lock().unwrap() = Some((node, lock, client.watch("/a", Start::Now)?, sender));

    assert!(client.start_service("w", None).is_err());

    assert_eq!(codes.recv_timeout(LONG).unwrap(), [Code::EINVAL; 3]);
    drop(client);
    host.wait_until_unlocked();
    Ok(())
}

#[test]
fn a_callback_may_outlast_the_stop_of_its_member() -> Result<()> {
    let (host, (entered, inside), (release, released)) = (Host::new("stuck"), channel(), channel());
    let ends = Mutex::new((entered, released));
    let (node, client) = host.alone(move |run: Run| {
        let ends = ends.lock().unwrap();
        ends.0.send(()).unwrap();
        let () = ends.1.recv().unwrap();
        run.ready();
    })?;
    let _ = client.with_timeout(Duration::from_secs(2)).start_service("w", None);
    inside.recv_timeout(LONG).unwrap();

    assert_eq!(node.stop().unwrap_err().code, Code::ETIMEOUT);
    drop((node, client));
    release.send(()).unwrap();

    // The member's thread has the last reference to the driver.
    assert_eq!(inside.recv_timeout(LONG), Err(std::sync::mpsc::RecvTimeoutError::Disconnected));
    Ok(())
}

#[test]
fn stops_from_several_threads_end_the_blocking_calls() -> Result<()> {
    let host = Host::new("stops");
    let (node, client) = host.alone(drop::<Run>)?;
    let _held = client.lock("l", &LeaseOptions::default())?;
    let mut watch = client.watch("/never", Start::Now)?;
    let mut leases = client.watch("/:leases/*", Start::Now)?;

    thread::scope(|scope| {
        let event = scope.spawn(move || watch.next(Duration::MAX).map(drop));
        let lock = scope.spawn(|| {
            client.with_timeout(Duration::MAX).lock("l", &LeaseOptions::default()).map(drop)
        });
        leases.next(LONG).unwrap(); // that of the waiter
        let stops = [(); 3].map(|()| scope.spawn(|| node.stop()));

        assert!(stops.map(|stop| stop.join().unwrap().is_ok()).contains(&true));
        assert!(event.join().unwrap().is_err() && lock.join().unwrap().is_err());
    });

    assert_eq!(node.stop().unwrap_err().code, Code::EINVAL);
    assert_eq!(node.wait_ready(LONG).unwrap_err().code, Code::EUNAVAILABLE);
    assert!(node.leave(LONG).is_err());
    Ok(())
}

#[test]
fn a_failed_start_drops_the_drivers_and_unlocks_the_directory() -> Result<()> {
    let (host, (driver, runs)) = (Host::new("twice"), forwarder());
    Node::found(&host.dir, "n1", &host.address)?;

    let started = host.builder().driver("d", driver).driver("d", drop::<Run>).start();

    assert_eq!(started.err().unwrap().code, Code::EEXIST);
    assert!(runs.recv().is_err());
    host.builder().start().map(drop)
}
