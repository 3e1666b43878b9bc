//! MORE, SIZE: takes memory back from a group's larger executors, if they keep another group from
//! getting any executor within a quota.

use crate::{
    output::{Cause, Why},
    plan::{MemoryRefusal, RefusedMemory},
    snapshot::{Executor, Reducer},
    types::{ExecutorId, Name, Span},
};

/// How long a group waits for quota before others shrink in place.
const SHRINK_AFTER: Span = Span::seconds(30);

impl Reducer<'_> {
    /// Handles a create that has exceeded a quota.
    pub(crate) fn take_quota_back(&mut self, id: ExecutorId, message: &Name) {
        let now = self.now;
        let Some(missing) = missing_memory(message).filter(|_| self.is_starved(id)) else {
            return;
        };
        let executors = self.executors.iter();
        let larger = executors.filter_map(|(id, it)| Some((self.excess_memory(it)?, *id)));
        let larger: Vec<(u64, ExecutorId)> = larger.collect();
        // The group would have to wait even if no executor had grown.
        if larger
            .iter()
            .map(|(excess, _)| u128::from(*excess))
            .sum::<u128>()
            < missing
        {
            return;
        }
        let since = self.change(id, |_, executor| {
            let since = &mut executor.extra_mut().waits_for_quota_since;
            *since.get_or_insert(now)
        });
        let waited = now.since(since.unwrap_or(now));
        if waited < SHRINK_AFTER {
            return;
        }
        for (_, id) in &larger {
            self.change(*id, |reducer, executor| {
                let retry_at = now.after(reducer.config.failing.backoff_max);
                if let Some(state) = reducer.groups.get_mut(&executor.group) {
                    let sizes = &mut state.memory_sizes;
                    if sizes.refused.as_ref().is_none_or(|it| it.instead.is_some()) {
                        sizes.refused = Some(RefusedMemory {
                            memory: executor.granted_memory().unwrap_or_default(),
                            instead: None,
                            why: MemoryRefusal::OtherGroup,
                            message: Some(message.clone()),
                            retry_at,
                        });
                    }
                }
                executor.shrink(reducer.config);
            });
        }
        // An executor that was created larger may need its memory, and a node may refuse to shrink
        // one. A replacement loses what the executor holds, so it is the last resort.
        let is_any_stopping = self
            .groups
            .iter()
            .any(|(_, state)| state.tally.stopping > 0);
        if let Some((_, largest)) = larger.into_iter().max().filter(|_| !is_any_stopping)
            && let Some(executor) = self.executors.get(&largest)
            && let Some(timeout) = self.config.group(&executor.group).more_memory_timeout
            && waited >= timeout
        {
            self.release(largest, Why::Size, Cause::Released);
        }
    }

    /// Returns whether the executor has its template's size, and its group has no pod.
    fn is_starved(&self, id: ExecutorId) -> bool {
        let executor = self.executors.get(&id);
        let executor = executor.filter(|executor| executor.grant().memory.is_none());
        let state = executor.and_then(|executor| self.groups.get(&executor.group));
        state.is_some_and(|state| {
            state.tally.counting == state.tally.create_in_flight + state.tally.create_retrying
        })
    }

    /// Returns how much more memory than its template an executor has, if its group may take that
    /// back. Growth under `resize` follows the actual use, so it stays.
    fn excess_memory(&self, executor: &Executor) -> Option<u64> {
        let config = self.config.group(&executor.group);
        let can_undo = config.more_memory_for_all && config.more_memory_timeout.is_some();
        let state = self.groups.get(&executor.group)?;
        let excess = (executor.granted_memory()?).checked_sub(state.memory_sizes.of_template?)?;
        (can_undo && config.resize.is_none() && executor.counts() && excess > 0).then_some(excess)
    }
}

/// Returns by how many bytes a create exceeds a quota, according to the server's message. Returns
/// `None` if it also exceeds another resource.
fn missing_memory(message: &str) -> Option<u128> {
    let amounts = |heading: &str| -> Option<Vec<u128>> {
        let entries = amounts_after(message, heading)?.split(',');
        entries
            .map(|entry| bytes(entry.split_once("memory=")?.1))
            .collect()
    };
    let (requested, used) = (amounts("requested: ")?, amounts("used: ")?);
    let needed = requested
        .iter()
        .zip(used)
        .map(|(requested, used)| requested + used);
    let missing = needed
        .zip(amounts("limited: ")?)
        .map(|(needed, limit)| needed.saturating_sub(limit));
    missing.max().filter(|missing| *missing > 0)
}

/// Returns the list of amounts that follows `heading` in the message of an exceeded quota.
pub(crate) fn amounts_after<'a>(message: &'a str, heading: &str) -> Option<&'a str> {
    let list = message.split_once(heading)?.1.split(' ').next()?;
    Some(list.trim_end_matches(','))
}

/// Parses a quantity in the canonical form that the server writes, which has no fraction.
fn bytes(quantity: &str) -> Option<u128> {
    let digits = quantity.trim_end_matches(char::is_alphabetic);
    let number = u128::from(digits.parse::<u64>().ok()?);
    let (base, prefix): (u128, _) = match &quantity[digits.len()..] {
        "" => return Some(number),
        "m" => return Some(number / 1000),
        "k" => (1000, "K"),
        suffix => suffix
            .strip_suffix('i')
            .map_or((1000, suffix), |prefix| (1024, prefix)),
    };
    let (exponent, _) = (1..)
        .zip(["K", "M", "G", "T", "P"])
        .find(|(_, it)| *it == prefix)?;
    Some(number * base.pow(exponent))
}
