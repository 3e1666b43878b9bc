//! The fake cluster's HTTP API as a `Server` under comparison. It gets the same bytes as a real one.

use super::{Call, FakeServer, KubeServer, Reply, Server, history::Disruption};
use async_trait::async_trait;
use evenkeel::api::answer::Refused;
use evenkeel_fake::http::{ApiRequest, Content};
use http::{Request, Response};
use kube::client::Body;
use std::{
    sync::{Arc, Mutex, MutexGuard},
    task::Poll,
    time::Duration,
};
use tower::{BoxError, service_fn};

/// A fake API server behind kube's client. Its clock advances only on request.
#[derive(Clone, Default)]
pub struct ServedFake(Arc<Mutex<FakeServer>>);

impl ServedFake {
    /// Returns a client whose default namespace is the fake's.
    #[must_use]
    pub fn client(&self) -> kube::Client {
        let server = self.clone();
        kube::Client::new(service_fn(move |it| server.clone().call(it)), "default")
    }

    /// Advances the clock by `time`.
    pub fn advance(&self, time: Duration) {
        let world = &mut self.lock().0;
        world.advance(world.now().after(time.into()));
    }

    pub(super) fn disrupt(&self, disruption: Disruption) {
        self.lock().disrupt(disruption);
    }

    fn lock(&self) -> MutexGuard<'_, FakeServer> {
        self.0.lock().expect("no request has panicked")
    }

    /// Handles a request. A watch ends after the events that have already happened.
    async fn call(self, request: Request<Body>) -> Result<Response<Body>, BoxError> {
        let (head, body) = request.into_parts();
        let request = ApiRequest::new(Request::from_parts(head, body.collect_bytes().await?));
        let world = &mut self.lock().0;
        let (head, content) = request.execute(world, "client")?.into_parts();
        let body = match content {
            Content::Full(bytes) => bytes.into(),
            Content::Watch(watch) => {
                let mut lines = Vec::new();
                while let Poll::Ready(Some(line)) = watch.poll_line(world) {
                    lines.extend_from_slice(&line?);
                }
                world.watch_close(watch.id());
                lines.into()
            }
        };
        Ok(Response::from_parts(head, body))
    }
}

#[async_trait]
impl Server for ServedFake {
    async fn send(&mut self, call: Call) -> Result<Reply, Refused> {
        // The adapter never acts as a kubelet, a scheduler or a drain, so those are not served.
        if let Call::Status(..) | Call::Bind(..) | Call::Evict(_) = call {
            return self.lock().execute(call);
        }
        let mut server = KubeServer::with_client(self.client(), "default");
        server.send(call).await
    }
}
