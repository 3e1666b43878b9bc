//! Engines on `Workers`. `WORKERS_SEEDS` sets the number of seeds of each test.

mod groups;
mod poison;
mod rollout;

fn seeds() -> std::ops::Range<u64> {
    0..std::env::var("WORKERS_SEEDS").map_or(12, |it| it.parse().expect("a number"))
}
