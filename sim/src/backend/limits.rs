//! The rate limits of the simulated cloud: a token bucket for each operation, as on EC2.

use evenkeel::core::{Span, Time};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Operation {
    Start,
    Stop,
    List,
}

impl Operation {
    /// Returns the size of the bucket, and its refill per second. These are EC2's documented request
    /// limits for `RunInstances`, `TerminateInstances` and `DescribeInstances`.
    fn limit(self) -> (u64, u64) {
        match self {
            Self::Start => (5, 2),
            Self::Stop => (100, 5),
            Self::List => (100, 20),
        }
    }
}

/// A bucket counts millionths of a token.
const TOKEN: u64 = 1_000_000;

#[derive(Debug, Default)]
struct Bucket {
    used: u64,
    at: Time,
    /// The refill that other clients of the account leave over, in thousandths of a token per second,
    /// and until when they are active.
    share: Option<(u64, Time)>,
}

#[derive(Debug, Default)]
pub(super) struct Limits {
    buckets: BTreeMap<Operation, Bucket>,
    /// The start and the length of each driver's current run of throttled calls.
    refusals: BTreeMap<(u32, Operation), (Time, u64)>,
}

impl Limits {
    /// Lets other clients empty a bucket, and take most of its refill until `until`.
    pub fn share(&mut self, operation: Operation, now: Time, rate: u64, until: Time) {
        let bucket = Bucket {
            used: operation.limit().0 * TOKEN,
            at: now,
            share: Some((rate, until)),
        };
        self.buckets.insert(operation, bucket);
    }

    pub fn heal(&mut self) {
        self.buckets.clear();
    }

    /// Takes a token for a call. If there is none, returns how many calls of this driver have been
    /// throttled in a row, and in what time.
    pub fn take(
        &mut self,
        driver: u32,
        operation: Operation,
        now: Time,
    ) -> Result<(), (u64, Span)> {
        let (size, refill) = operation.limit();
        let bucket = self.buckets.entry(operation).or_default();
        let share = bucket.share.filter(|(_, until)| now < *until);
        let rate = share.map_or(refill * 1000, |(rate, _)| rate);
        bucket.used = bucket.used.saturating_sub(rate * now.since(bucket.at).0);
        bucket.at = now;
        if bucket.used + TOKEN <= size * TOKEN {
            bucket.used += TOKEN;
            self.refusals.remove(&(driver, operation));
            return Ok(());
        }
        let (since, count) = self.refusals.entry((driver, operation)).or_insert((now, 0));
        *count += 1;
        Err((*count, now.since(*since)))
    }
}
