//! The fake held against what a Kubernetes 1.36 API server was measured to do, line by line; and behind the port.

mod admission;
mod claims;
mod cluster;
mod deleting;
mod faults;
mod front;
mod kit;
mod nodes;
mod resizing;
mod value;
mod watching;
mod workers;
mod writing;
