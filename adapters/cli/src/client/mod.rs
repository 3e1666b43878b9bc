//! Client for running fleets: local ones are found by name, remote ones by URL.

pub mod api;
pub mod leftovers;
pub mod local;
pub mod resource;
pub mod responses;
pub mod tls;
pub mod token;
