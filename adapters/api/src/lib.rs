//! The subset of the Kubernetes API that a fleet needs, shared by the Kubernetes adapter and the
//! fake.
//!
//! The crate defines its own types, so that no client library's types appear in the public API.

pub mod answer;
pub mod claim;
pub mod companion;
pub mod decode;
pub mod expiry;
pub mod items;
pub mod labels;
pub mod lines;
pub mod operator;
pub mod owner;
pub mod pod;
pub mod quantity;
pub mod status;
pub mod stored;
pub mod view;
pub mod waits;
mod worker;
