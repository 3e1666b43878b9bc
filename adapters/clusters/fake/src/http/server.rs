//! Serves a [`FakeCluster`] on tokio's clock.

use super::{ApiRequest, ConnectionError, Content, Watch};
use crate::{FakeCluster, World};
use bytes::Bytes;
use evenkeel_port::Cluster as _;
use futures_util::stream;
use http::{Request, Response};
use http_body::Frame;
use http_body_util::{BodyExt as _, Full, StreamBody, combinators::UnsyncBoxBody};
use std::task::Poll;

/// The body of a response. Dropping it closes the watch that it streams.
pub type Body = UnsyncBoxBody<Bytes, ConnectionError>;

/// The API server of a fake cluster. Clones refer to the same cluster.
#[derive(Clone, Debug)]
pub struct ApiServer(FakeCluster);

impl ApiServer {
    /// Creates a server whose clients have the name of the cluster's fleet in the audit log.
    #[must_use]
    pub fn new(cluster: FakeCluster) -> Self {
        Self(cluster)
    }

    /// Handles a request, with the cluster's latency before and after it takes effect.
    ///
    /// # Errors
    /// Fails if an injected fault affects the connection.
    pub async fn call(&self, request: Request<Bytes>) -> Result<Response<Body>, ConnectionError> {
        let request = ApiRequest::new(request);
        // Wrap a watch immediately, so that it is closed even if this future is dropped.
        let execute = |world: &mut World| {
            let response = request.execute(world, self.0.fleet())?;
            Ok(response.map(|content| self.body(content)))
        };
        self.0.request(execute).await
    }

    fn body(&self, content: Content) -> Body {
        match content {
            Content::Full(bytes) => Full::new(bytes).map_err(|it| match it {}).boxed_unsync(),
            Content::Watch(watch) => {
                let watch = OpenWatch(self.0.clone(), watch);
                StreamBody::new(stream::try_unfold(watch, OpenWatch::next)).boxed_unsync()
            }
        }
    }
}

struct OpenWatch(FakeCluster, Watch);

impl OpenWatch {
    async fn next(self) -> Result<Option<(Frame<Bytes>, Self)>, ConnectionError> {
        let poll = |world: &mut World| match self.1.poll_line(world) {
            Poll::Ready(line) => Some(line),
            Poll::Pending => None,
        };
        let line = self.0.wait_for_event(poll).await.transpose()?;
        Ok(line.map(|line| (Frame::data(line), self)))
    }
}

impl Drop for OpenWatch {
    fn drop(&mut self) {
        self.0.close_watch(self.1.id());
    }
}
