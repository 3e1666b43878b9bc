//! The memory budget for open requests that have no executor, shared fairly between users.
//!
//! A single user may fill the budget. When it is exceeded, the user with the largest share loses
//! their newest request, so every user can always get an equal share. Requests that have an
//! executor are outside the budget, because the size of the pool bounds their number.

use super::steps::HireId;
use evenkeel_core::Name;
use std::collections::BTreeMap;

/// The budget in bytes.
pub const BUDGET_BYTES: usize = 64 << 20;
/// Estimated memory of a connection and its request, without the body.
const CONNECTION_BYTES: usize = 48 << 10;
/// Estimated memory of the output that is on its way to a client.
const OUTPUT_BYTES: usize = 96 << 10;

/// Returns the estimated memory of an open request. The body counts three times, because the
/// connection keeps the buffer into which it was read, and that buffer grows by doubling.
pub fn cost(body_bytes: usize, streams_output: bool) -> usize {
    CONNECTION_BYTES + 3 * body_bytes + if streams_output { OUTPUT_BYTES } else { 0 }
}

/// Returns the requests to close so that the others fit into `budget`. `requests` has the id, user
/// and cost of each request, oldest first.
pub fn evictions<'a>(
    requests: impl IntoIterator<Item = (HireId, &'a Name, usize)>,
    budget: usize,
) -> Vec<HireId> {
    let mut users = BTreeMap::<&Name, (usize, Vec<(HireId, usize)>)>::new();
    let mut total = 0;
    for (id, user, cost) in requests {
        let (share, requests) = users.entry(user).or_default();
        requests.push((id, cost));
        *share += cost;
        total += cost;
    }
    let mut evicted = Vec::new();
    while total > budget
        // Between equal shares, the newest request yields.
        && let Some((share, requests)) = users
            .values_mut()
            .max_by_key(|(share, requests)| (*share, requests.last().copied()))
        && let Some((id, cost)) = requests.pop()
    {
        evicted.push(id);
        *share -= cost;
        total -= cost;
    }
    evicted
}

#[cfg(test)]
mod tests {
    use super::*;

    fn evicted(requests: &[(&str, usize)]) -> Vec<u64> {
        let users: Vec<Name> = requests.iter().map(|(user, _)| (*user).into()).collect();
        let requests = (1..).zip(&users).zip(requests);
        let requests = requests.map(|((id, user), (_, cost))| (HireId(id), user, *cost));
        evictions(requests, 10).iter().map(|id| id.0).collect()
    }

    #[test]
    fn largest_user_yields_the_newest_request() {
        assert!(evicted(&[("ada", 5), ("ada", 5)]).is_empty());
        assert_eq!(evicted(&[("ada", 5), ("ada", 5), ("ada", 1)]), [3]);
        assert_eq!(evicted(&[("ada", 5), ("ada", 5), ("bob", 1)]), [2]);
        assert_eq!(evicted(&[("bob", 6), ("ada", 6)]), [2]);
        let many = [("ada", 4), ("ada", 3), ("ada", 3), ("bob", 5)];
        assert_eq!(evicted(&many), [3, 2]);
    }
}
