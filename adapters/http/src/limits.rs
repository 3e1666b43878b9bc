//! Limits on the total size of requests and responses in flight, and on the time to receive a
//! request, so that clients cannot starve the controller.

use super::{
    Api, MAX_BODY_BYTES, MAX_LARGE_BODY_BYTES,
    auth::Access,
    peer::Peer,
    pool::{Admission, MAX_HIRE_BYTES},
    problem::Problem,
    slots::ActiveRequest,
};
use axum::{
    body::{Body, Bytes, HttpBody, to_bytes},
    extract::{ConnectInfo, Request, State},
    http::{HeaderValue, StatusCode, header},
    middleware::Next,
    response::{IntoResponse, Response},
};
use futures::stream::{self, StreamExt};
use std::{iter, sync::Arc, time::Duration};
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore},
    time::timeout,
};

/// Maximum number of large requests that are processed concurrently. Others wait. Each user of
/// a pool has a separate limit.
const MAX_LARGE_REQUESTS: usize = 4;
/// Timeout for receiving a request body.
const BODY_TIMEOUT: Duration = Duration::from_secs(30);
/// Maximum total size of large responses in flight, in KiB. For comparison, a flight record is 16
/// MiB.
const MAX_RESPONSE_KIB: u32 = 64 << 10;
/// Responses below this size in bytes do not count toward the limit.
const LARGE_RESPONSE_BYTES: u64 = 64 << 10;
/// Chunk size for large responses. A connection buffers only a few chunks at a time.
const CHUNK_BYTES: usize = 64 << 10;

/// Permits for the large requests and responses in flight.
#[derive(Clone)]
pub(super) struct Limits {
    requests: Arc<Semaphore>,
    responses: Arc<Semaphore>,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            requests: Arc::new(Semaphore::new(MAX_LARGE_REQUESTS)),
            responses: Arc::new(Semaphore::new(MAX_RESPONSE_KIB as usize)),
        }
    }
}

/// Middleware that applies the limits to an authorized request.
pub(super) async fn enforce(
    State(api): State<Api>,
    ConnectInfo(peer): ConnectInfo<Peer>,
    mut request: Request,
    next: Next,
) -> Response {
    let access = request.extensions().get();
    // A client that may only read metrics must not take a slot from privileged clients.
    let Some(client) = access.and_then(Access::client) else {
        return next.run(request).await;
    };
    let by_executor = matches!(access, Some(Access::Report(_)));
    let Some(active) = peer.slot.begin_request(client) else {
        return busy("too many clients are waiting for responses; try again later").into_response();
    };
    let is_read_only = request.method().is_safe();
    let mut uploads = api.limits.requests.clone();
    if let Some(Access::Hire(user)) = request.extensions().get() {
        let admission: Arc<Admission> = api.pool.admit(&user.name, user.limit);
        uploads = admission.uploads.clone();
        request.extensions_mut().insert(admission);
    }
    let (request, permit) = match Limits::read_request(request, by_executor, uploads).await {
        Ok(buffered) => buffered,
        Err(problem) => return problem.into_response(),
    };
    let by_user = request.extensions().get::<Arc<Admission>>().is_some();
    let mut response = next.run(request).await;
    if by_user && permit.is_some() {
        // An idle connection would keep its large read buffer outside the pool's memory budget.
        let close = HeaderValue::from_static("close");
        response.headers_mut().insert(header::CONNECTION, close);
    }
    if !is_read_only {
        // Wait until the fleet's task has processed the request. Each client then has at most one
        // message queued there, however fast it sends.
        let _ = api.handle.snapshot().await;
    }
    api.limits.limit_response(response, active)
}

fn busy(reason: &str) -> Problem {
    Problem::new(StatusCode::SERVICE_UNAVAILABLE, reason)
}

impl Limits {
    /// Buffers the request body. Returns the request, and one of the permits in `uploads` if the
    /// request is large.
    async fn read_request(
        request: Request,
        by_executor: bool,
        uploads: Arc<Semaphore>,
    ) -> Result<(Request, Option<OwnedSemaphorePermit>), Problem> {
        let (head, body) = request.into_parts();
        let max_size = body.size_hint().upper();
        let is_large = max_size.is_none_or(|max_size| max_size > MAX_BODY_BYTES as u64);
        let by_user = matches!(head.extensions.get(), Some(Access::Hire(_)));
        let max_bytes = match head.uri.path() {
            _ if by_executor => MAX_BODY_BYTES,
            "/v1/hires" if !by_user && head.uri.query() == Some("large=true") => {
                MAX_LARGE_BODY_BYTES
            }
            "/v1/hires" => MAX_HIRE_BYTES,
            _ if by_user => MAX_BODY_BYTES,
            "/v1/executors" => MAX_LARGE_BODY_BYTES,
            path if path.starts_with("/v1/groups/") => MAX_LARGE_BODY_BYTES,
            _ => MAX_BODY_BYTES,
        };
        let permit = match is_large && !by_executor {
            true => uploads.acquire_owned().await.ok(),
            false => None,
        };
        let timed_out = |_| {
            Problem::new(
                StatusCode::REQUEST_TIMEOUT,
                "the request body was not received within 30 s",
            )
        };
        let read = timeout(BODY_TIMEOUT, to_bytes(body, max_bytes)).await;
        let too_large = |_| {
            let reason = format!("the request body exceeds the limit of {max_bytes} bytes");
            Problem::new(StatusCode::PAYLOAD_TOO_LARGE, reason)
        };
        let body = read.map_err(timed_out)?.map_err(too_large)?;
        Ok((Request::from_parts(head, body.into()), permit))
    }

    /// Applies the limits to a response. A large response is streamed in chunks, and counts toward
    /// the limit until the client has read it.
    fn limit_response(&self, response: Response, active: ActiveRequest) -> Response {
        let (mut head, body) = response.into_parts();
        let body = match body.size_hint().exact() {
            Some(size) if size < LARGE_RESPONSE_BYTES => body,
            Some(size) => {
                let size_in_kib = u32::try_from(size >> 10).unwrap_or(MAX_RESPONSE_KIB);
                let budget = self.responses.clone();
                let Ok(permit) = budget.try_acquire_many_owned(size_in_kib.min(MAX_RESPONSE_KIB))
                else {
                    let reason = "other clients are still reading large responses; try again later";
                    return busy(reason).into_response();
                };
                head.headers
                    .insert(header::CONTENT_LENGTH, HeaderValue::from(size));
                let body_stream = body.into_data_stream().flat_map(move |data| {
                    let _ = (&active, &permit);
                    let (bytes, error) = match data {
                        Ok(bytes) => (bytes, None),
                        Err(error) => (Bytes::new(), Some(Err(error))),
                    };
                    stream::iter(chunks(bytes).map(Ok).chain(error))
                });
                Body::from_stream(body_stream)
            }
            // A stream of unknown length keeps the slot busy until the client disconnects.
            None => {
                let body_stream = body.into_data_stream();
                Body::from_stream(body_stream.inspect(move |_| _ = &active))
            }
        };
        Response::from_parts(head, body)
    }
}

fn chunks(mut bytes: Bytes) -> impl Iterator<Item = Bytes> {
    iter::from_fn(move || (!bytes.is_empty()).then(|| bytes.split_to(bytes.len().min(CHUNK_BYTES))))
}

#[cfg(test)]
mod tests {
    use super::{
        super::slots::{Client, SlotTable},
        *,
    };

    #[tokio::test]
    async fn unread_responses_are_bounded() {
        let (limits, slots) = (Limits::default(), Arc::default());
        let respond = |mib: usize| {
            let active = SlotTable::acquire(&slots)
                .begin_request(Client::Owner)
                .expect("a slot is free");
            limits.limit_response(Response::new(vec![7; mib << 20].into()), active)
        };
        let mut unread: Vec<_> = (0..20).map(|_| respond(14)).collect();
        let count_ok = |responses: &[Response]| {
            let ok = responses
                .iter()
                .filter(|response| response.status() == StatusCode::OK);
            ok.count()
        };
        assert_eq!(count_ok(&unread), 4);
        // Reading or dropping a response frees capacity. Small responses are always sent.
        let first = unread.remove(0);
        assert_eq!(first.headers()[header::CONTENT_LENGTH], "14680064");
        let read = to_bytes(first.into_body(), usize::MAX).await;
        assert_eq!(read.expect("the body is readable").len(), 14 << 20);
        unread.push(respond(14));
        assert_eq!(count_ok(&unread), 4);
        assert_eq!(respond(0).status(), StatusCode::OK);
        // A response larger than the whole limit is sent if no other is in flight.
        unread.clear();
        assert_eq!(respond(80).status(), StatusCode::OK);
    }
}
