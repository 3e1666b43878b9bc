//! Checks the fake cluster against the measured behavior of a Kubernetes 1.36 API server, both
//! directly and through the port.

mod admission;
mod claims;
mod cluster;
mod deleting;
mod faults;
mod front;
mod http;
mod kit;
mod nodes;
mod resizing;
mod value;
mod watching;
mod writing;
