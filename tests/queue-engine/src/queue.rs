//! The unfinished tasks, as a set in Redis.

use crate::{Result, has_bug};
use std::{ops::RangeInclusive, time::Duration};
use tokio::{
    io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader},
    net::TcpStream,
    time::{sleep, timeout},
};

/// A member that is never removed, so that a finished queue differs from a new one.
const MARKER: &str = "filled";

#[derive(Default)]
pub struct Queue(Option<BufReader<TcpStream>>);

impl Queue {
    /// Returns the unfinished tasks. A new queue gets `all`.
    pub async fn open(&mut self, all: RangeInclusive<u64>) -> Vec<u64> {
        if self.call("SMEMBERS tasks").await.is_empty() {
            let members = String::from_iter(all.map(|task| format!(" {task}")));
            self.call(&format!("SADD tasks {MARKER}{members}")).await;
        }
        let members = self.call("SMEMBERS tasks").await;
        members.iter().filter_map(|it| it.parse().ok()).collect()
    }

    pub async fn remove(&mut self, task: u64) {
        self.call(&format!("SREM tasks {task}")).await;
    }

    /// Repeats a command until Redis has executed it.
    async fn call(&mut self, command: &str) -> Vec<String> {
        loop {
            let result = timeout(Duration::from_secs(10), self.try_call(command)).await;
            match result.unwrap_or_else(|elapsed| Err(elapsed.into())) {
                Ok(strings) => return strings,
                Err(error) => eprintln!("Redis has failed: {error}"),
            }
            if !has_bug("no-reconnect") {
                self.0 = None;
            }
            sleep(Duration::from_secs(5)).await;
        }
    }

    /// Returns the strings of an array, or none for a number.
    async fn try_call(&mut self, command: &str) -> Result<Vec<String>> {
        let redis = match &mut self.0 {
            Some(redis) => redis,
            none => none.insert(BufReader::new(TcpStream::connect("redis:6379").await?)),
        };
        redis.write_all(format!("{command}\r\n").as_bytes()).await?;
        let mut next_line = async || -> Result<String> {
            let mut line = String::new();
            redis.read_line(&mut line).await?;
            Ok(line
                .strip_suffix("\r\n")
                .ok_or("the reply is incomplete")?
                .to_owned())
        };
        let header = next_line().await?;
        let count = match header.split_at_checked(1) {
            Some(("*", count)) => count.parse()?,
            Some((":", _)) => 0,
            _ => return Err(header.into()),
        };
        let mut strings = Vec::new();
        for _ in 0..count {
            let _length = next_line().await?;
            strings.push(next_line().await?);
        }
        Ok(strings)
    }
}
