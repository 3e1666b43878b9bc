//! Serves the simulated cluster to the driver's program, over the kernel's TCP.

use super::{hosts::connection, socket::Sockets};
use crate::cluster::link::Link;
use evenkeel::fake::World;
use evenkeel_fake::http::{ApiRequest, Body, Content};
use futures::TryStreamExt as _;
use http_body_util::{BodyExt as _, Full, StreamBody};
use hyper::{
    Request, Response, StatusCode,
    body::{Frame, Incoming},
    server::conn::http1,
    service::service_fn,
};
use hyper_util::rt::TokioIo;
use serde_json::json;
use std::{
    error::Error,
    net::{Ipv4Addr, SocketAddrV4},
    rc::Rc,
};

pub(super) const ADDRESS: SocketAddrV4 = SocketAddrV4::new(Ipv4Addr::new(172, 16, 0, 1), 8080);

pub(super) fn kubeconfig() -> String {
    let name = "simulation";
    let config = json!({
        "apiVersion": "v1",
        "kind": "Config",
        "current-context": name,
        "clusters": [{"name": name, "cluster": {"server": format!("http://{ADDRESS}")}}],
        "users": [{"name": name, "user": {}}],
        "contexts": [{"name": name, "context": {"cluster": name, "user": name}}],
    });
    config.to_string()
}

pub(super) async fn serve(sockets: Rc<Sockets>) {
    while let Ok(socket) = sockets.accept().await {
        let link = Link::current();
        let service = service_fn(move |request| respond(link.clone(), request));
        // An error closes the connection, which is what an injected one must do.
        let served = http1::Builder::new().serve_connection(TokioIo::new(socket), service);
        tokio::task::spawn_local(served);
    }
}

async fn respond(
    link: Link,
    request: Request<Incoming>,
) -> Result<Response<Body>, Box<dyn Error + Send + Sync>> {
    let (head, body) = request.into_parts();
    let request = ApiRequest::new(Request::from_parts(head, body.collect().await?.to_bytes()));
    let sent = request.clone();
    let execute = move |world: &mut World| sent.execute(world, "driver");
    let response = link.send(request.target(), request.name(), request.body(), execute);
    let response = response.await?;
    if response.status() == StatusCode::NOT_IMPLEMENTED {
        let message = format!("the driver sends a request that is not simulated: {request}");
        connection().state().fail("request", message);
    }
    Ok(response.map(|content| match content {
        Content::Full(bytes) => Full::new(bytes).map_err(|it| match it {}).boxed_unsync(),
        Content::Watch(watch) => {
            let lines = link.watch(watch.id(), move |world| watch.poll_line(world));
            StreamBody::new(lines.map_ok(Frame::data)).boxed_unsync()
        }
    }))
}
