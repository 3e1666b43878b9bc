//! The crate `turmoil`, with TCP connections that [`Fault::ConnectionReset`](crate::Fault::ConnectionReset)
//! can reset. turmoil itself has no way to do that.

mod reset;
mod stream;

pub use ::turmoil::*;
pub(crate) use reset::reset_connections;

/// The simulated counterpart of `tokio::net`.
pub mod net {
    pub use super::stream::{TcpListener, TcpStream};
    pub use ::turmoil::net::*;

    /// The halves of a [`TcpStream`].
    pub mod tcp {
        pub use super::super::stream::{OwnedReadHalf, OwnedWriteHalf, ReuniteError};
    }
}
