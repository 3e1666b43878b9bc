//! Asks fleets that run: here by their names, elsewhere by their URLs.

pub mod api;
pub mod leftovers;
pub mod local;
pub mod responses;
pub mod token;
