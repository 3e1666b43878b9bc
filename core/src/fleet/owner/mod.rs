//! LIVE-3: ties the executors to their driver or to the owner that the user has chosen.

mod binding;
mod delegated;
mod expiry;
mod lane;
pub(super) mod ownership;
pub(super) mod port;
mod repair;

pub use expiry::SUSPENDED;
