//! The tower service between kube's client and the simulated API server.

use bytes::Bytes;
use evenkeel::{core::Revision, fake::World};
use evenkeel_fake::http::{ApiRequest, ConnectionError, Content};
use evenkeel_testing::{Link, seed};
use futures::{
    StreamExt as _, future,
    stream::{self, BoxStream},
};
use http::{Request, Response, StatusCode, Uri};
use http_body::Frame;
use http_body_util::{Empty, StreamBody};
use hyper_util::{
    client::legacy,
    rt::{TokioExecutor, TokioIo},
};
use std::{
    io,
    sync::{Arc, OnceLock},
};
use tokio::net::TcpStream;
use tower::{BoxError, service_fn};

type Chunk = Result<Bytes, ConnectionError>;
type Body = StreamBody<BoxStream<'static, Result<Frame<Bytes>, ConnectionError>>>;

/// A change that a request has made to the cluster.
#[derive(Clone, Copy)]
pub struct Effect {
    /// The previous revision of the Lease, if the request has updated or deleted one.
    pub replaced_lease: Option<Revision>,
}

tokio::task_local! {
    /// Receives the first effect of the requests that this task sends.
    pub static EFFECT: Arc<OnceLock<Effect>>;
}

/// Returns a client for the running driver.
pub fn client(link: Link) -> kube::Client {
    let mut rng = fastrand::Rng::with_seed(seed());
    let service = Service {
        link,
        page_size: [1, 3, 500][rng.usize(..3)],
        chunk_size: [200, 1500, usize::MAX][rng.usize(..3)],
    };
    kube::Client::new(service_fn(move |it| service.clone().call(it)), "default")
}

#[derive(Clone)]
struct Service {
    link: Link,
    /// A server may return fewer items than a list's limit allows.
    page_size: usize,
    chunk_size: usize,
}

impl Service {
    async fn call(self, request: Request<kube::client::Body>) -> Result<Response<Body>, BoxError> {
        let (mut head, body) = request.into_parts();
        let limit = format!("limit={}", self.page_size);
        head.uri = head.uri.to_string().replace("limit=500", &limit).parse()?;
        let request = ApiRequest::new(Request::from_parts(head, body.collect_bytes().await?));
        let sent = request.clone();
        let effect = EFFECT.try_with(Arc::clone).unwrap_or_default();
        let execute = move |world: &mut World| {
            let (before, lease) = (world.revision(), world.api("test").get_lease(sent.name()));
            let response = sent.execute(world, "driver");
            if world.revision() != before {
                let replaced_lease = lease.ok().map(|lease| lease.revision);
                effect.get_or_init(|| Effect { replaced_lease });
            }
            response
        };
        let (target, name, body) = (request.target(), request.name(), request.body());
        let response = match self.link.send(target, name, body, execute).await {
            Ok(response) => response,
            Err(ConnectionError::Refused) => return Err(connect_error().await.into()),
            Err(error) => return Err(error.into()),
        };
        let is_served = response.status() != StatusCode::NOT_IMPLEMENTED;
        assert!(is_served, "the fake cluster does not serve {request}");
        Ok(response.map(|content| self.body(content)))
    }

    fn body(&self, content: Content) -> Body {
        let parts = match content {
            Content::Full(bytes) => stream::iter([Ok(bytes)]).boxed(),
            Content::Watch(it) => self.link.watch(it.id(), move |world| it.poll_line(world)),
        };
        let size = self.chunk_size;
        let chunks = parts
            .ready_chunks(64)
            .flat_map(move |parts| stream::iter(rechunk(parts, size)));
        StreamBody::new(chunks.map(|chunk| chunk.map(Frame::data)).boxed())
    }
}

/// Joins the parts that are sent together, and splits them without regard to lines, as TCP does.
/// If the connection breaks, the last chunk before the error is lost.
fn rechunk(parts: Vec<Chunk>, size: usize) -> Vec<Chunk> {
    let (mut bytes, mut error) = (Vec::new(), None);
    for part in parts {
        match part {
            Ok(part) => bytes.extend_from_slice(&part),
            Err(broken) => error = Some(broken),
        }
    }
    let mut chunks = Vec::from_iter(bytes.chunks(size).map(|it| Ok(Bytes::copy_from_slice(it))));
    if let Some(error) = error {
        chunks.pop();
        chunks.push(Err(error));
    }
    chunks
}

/// Returns hyper's error for a refused connection, which has no public constructor. The connector
/// fails without opening a socket.
async fn connect_error() -> legacy::Error {
    let refuse = |_: Uri| {
        future::err::<TokioIo<TcpStream>, _>(io::Error::from(io::ErrorKind::ConnectionRefused))
    };
    let client = legacy::Client::builder(TokioExecutor::new());
    let client = client.build::<_, Empty<Bytes>>(service_fn(refuse));
    let response = client.get(Uri::from_static("http://api.invalid")).await;
    response.expect_err("the connector always fails")
}
