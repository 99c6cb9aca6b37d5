// SPDX-License-Identifier: Apache-2.0
//! Performs the steps of README.md with the crate blixard.
use blixard::*;
use std::collections::HashMap;
use std::time::Duration;

#[derive(Default)]
struct Steps {
    client: Option<Client>,
    timeout_ms: u64,
    txn: Txn,
    watch: Option<Watch>,
    locks: HashMap<String, Lock>,
}

fn data(word: &str) -> Vec<u8> {
    (1..word.len()).step_by(2).map(|i| u8::from_str_radix(&word[i..i + 2], 16).unwrap()).collect()
}

fn word(bytes: Option<&[u8]>) -> String {
    bytes.map_or("-".into(), |b| b.iter().fold("x".into(), |text, b| text + &format!("{b:02x}")))
}

fn number<T: std::str::FromStr>(word: &str) -> T {
    word.parse().ok().expect("a number")
}

impl Steps {
    fn add(&mut self, words: &[&str]) {
        match *words {
            ["txn_if_absent", path] => self.txn.if_absent(path),
            ["txn_if_value", path, value] => self.txn.if_value(path, data(value)),
            ["txn_if_revision", path, revision] => self.txn.if_revision(path, number(revision)),
            ["txn_if_held", lock] => self.txn.if_held(&self.locks[lock]),
            ["txn_put", path, value] => self.txn.put(path, data(value)),
            ["txn_delete", path] => self.txn.delete(path),
            ["txn_get", path] => self.txn.get(path),
            ["txn_else"] => self.txn.otherwise(),
            _ => panic!("unknown step {}", words[0]),
        };
    }

    /// The steps without a result.
    fn act(&mut self, client: &Client, words: &[&str]) -> Result<()> {
        match *words {
            ["close"] => self.client = None,
            ["timeout", ms] => self.timeout_ms = number(ms),
            ["txn"] => self.txn = Txn::new(),
            ["watch", pattern, from] => {
                self.watch = Some(client.watch(pattern, Start::Revision(number(from)))?)
            }
            ["unwatch"] => self.watch = None,
            ["lease_renew", lease] => client.renew(number(lease))?,
            ["lease_revoke", lease] => client.revoke(number(lease))?,
            ["unlock", lock] => drop(self.locks.remove(lock)),
            _ => self.add(words),
        }
        Ok(())
    }

    /// The steps whose result is one number, or nothing.
    fn call(&mut self, client: &Client, words: &[&str]) -> Result<String> {
        let result = match *words {
            ["put", path, value] => client.put(path, data(value))?,
            ["put_leased", path, value, id] => client.put_leased(path, data(value), number(id))?,
            ["put_if_absent", path, value] => client.put_if_absent(path, data(value))?,
            ["cas", path, expect, value] => client.cas(path, data(expect), data(value))?,
            ["cas_revision", path, at, value] => {
                client.cas_revision(path, number(at), data(value))?
            }
            ["delete", path] => client.delete(path)?,
            ["delete_tree", path] => client.delete_tree(path)?,
            ["lease_grant", ms] => client.grant(Duration::from_millis(number(ms)))?.get(),
            ["lock", lock, name] => {
                self.locks.insert(lock.into(), client.lock(name, &LeaseOptions::default())?);
                self.locks[lock].fence()
            }
            _ => return self.act(client, words).map(|()| String::new()),
        };
        Ok(result.to_string())
    }

    fn perform(&mut self, words: &[&str]) -> Result<String> {
        if let ["open", address] = *words {
            self.client = Some(Client::open(address)?);
            return Ok(String::new());
        }
        let mut client = self.client.clone().expect("an open client");
        if self.timeout_ms != 0 {
            client = client.with_timeout(Duration::from_millis(self.timeout_ms));
        }
        Ok(match *words {
            ["get", path] => {
                let value = client.get(path)?;
                format!("{} {} {}", word(Some(&value)), value.revision(), value.version())
            }
            ["list", path] => {
                let entries = client.list(path)?.0.into_iter();
                entries.map(|e| format!("{} {} ", e.name, word(e.value.as_deref()))).collect()
            }
            ["commit"] => {
                let done = client.commit(&self.txn)?;
                let branch = if done.succeeded { "then" } else { "else" };
                let read: Vec<_> =
                    done.results.iter().map(|op| word(op.value.as_deref())).collect();
                format!("{branch} {} {}", done.revision, read.join(" "))
            }
            ["next"] => {
                let e = self.watch.as_mut().expect("a watch").next(Duration::from_secs(5))?;
                let kind = if e.kind == EventKind::Put { "put" } else { "delete" };
                format!("{kind} {} {} {}", e.path, word(e.value.as_deref()), e.revision)
            }
            _ => self.call(&client, words)?,
        })
    }
}

fn main() {
    let mut steps = Steps::default();
    for line in std::io::stdin().lines() {
        match steps.perform(&line.unwrap().split(' ').collect::<Vec<_>>()) {
            Ok(results) => println!("ok {results}"),
            Err(error) => {
                let outcome = match error.outcome {
                    Outcome::None => "none",
                    Outcome::NotApplied => "not_applied",
                    Outcome::Unknown => "unknown",
                };
                println!("error {:?} {outcome} {}", error.code, error.revision);
            }
        }
    }
}
