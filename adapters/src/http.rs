//! A control API for engines in any language: HTTP and JSON, with notices as server-sent events.
//!
//! [`Server::start`] serves a fleet's [`Handle`](crate::Handle); pass each
//! [`Event`](crate::Event) of the fleet to [`Server::publish`]. The routes are described in the
//! OpenAPI document served at `/openapi.json`.
//!
//! ```no_run
//! use evenkeel::{Running, http::{Options, Server}};
//!
//! async fn serve(mut fleet: Running) -> Result<(), Box<dyn std::error::Error>> {
//!     let listener = tokio::net::TcpListener::bind("127.0.0.1:8080").await?;
//!     let server = Server::start(listener, fleet.handle.clone(), Options::default())?;
//!     while let Some(event) = fleet.events.recv().await {
//!         server.publish(&event);
//!     }
//!     server.close().await;
//!     Ok(())
//! }
//! ```

#[cfg(feature = "openapi")]
pub use evenkeel_http::openapi;
pub use evenkeel_http::{
    Certificate, CertificateError, Options, PoolUser, ServeError, Server, TokenReviewer,
    serve_metrics,
};
