//! What requests and answers may weigh, all together, and how fast they must come: whatever is asked, the fleet is looked after.

use super::{
    Api, MAX_BODY_BYTES, MAX_LARGE_BODY_BYTES, auth::Access, peer::Peer, problem::Problem,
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

/// So many long requests are looked at at a time; others wait.
const MAX_LARGE_REQUESTS: usize = 4;
/// How long a request may take to come.
const BODY_TIMEOUT: Duration = Duration::from_secs(30);
/// What long answers may have on their way, all together, in KiB. A flight record has 16 MiB.
const MAX_RESPONSE_KIB: u32 = 64 << 10;
/// Shorter ones are not counted.
const LARGE_RESPONSE_BYTES: u64 = 64 << 10;
/// Of a long answer no more than a few such pieces are with the connection.
const CHUNK_BYTES: usize = 64 << 10;

/// What is on its way.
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

/// Answers a request of who may ask.
pub(super) async fn enforce(
    State(api): State<Api>,
    ConnectInfo(peer): ConnectInfo<Peer>,
    request: Request,
    next: Next,
) -> Response {
    let access = request.extensions().get();
    let by_executor = match access {
        // Who may do no more takes no place from those who may.
        Some(Access::ReadMetrics) => return next.run(request).await,
        access => matches!(access, Some(Access::Report(_))),
    };
    let Some(active) = peer.slot.begin_request(by_executor) else {
        return busy("too many clients wait for answers; try again").into_response();
    };
    let is_read_only = request.method().is_safe();
    let (request, _permit) = match api.limits.read_request(request, by_executor).await {
        Ok(buffered) => buffered,
        Err(problem) => return problem.into_response(),
    };
    let response = next.run(request).await;
    if !is_read_only {
        // Until the fleet's task has come to it: so each client has one thing waiting there, however fast it asks.
        let _ = api.handle.snapshot().await;
    }
    api.limits.limit_response(response, active)
}

fn busy(reason: &str) -> Problem {
    Problem::new(StatusCode::SERVICE_UNAVAILABLE, reason)
}

impl Limits {
    /// The request with all that it says, and its place where that is long.
    async fn read_request(
        &self,
        request: Request,
        by_executor: bool,
    ) -> Result<(Request, Option<OwnedSemaphorePermit>), Problem> {
        let (head, body) = request.into_parts();
        let max_size = body.size_hint().upper();
        let is_large = max_size.is_none_or(|max_size| max_size > MAX_BODY_BYTES as u64);
        let max_bytes = if by_executor {
            MAX_BODY_BYTES
        } else {
            MAX_LARGE_BODY_BYTES
        };
        let permit = match is_large && !by_executor {
            true => self.requests.clone().acquire_owned().await.ok(),
            false => None,
        };
        let timed_out = |_| {
            Problem::new(
                StatusCode::REQUEST_TIMEOUT,
                "the request did not come in 30 s",
            )
        };
        let read = timeout(BODY_TIMEOUT, to_bytes(body, max_bytes)).await;
        let too_large = |_| {
            let reason = format!("a request may have up to {max_bytes} bytes");
            Problem::new(StatusCode::PAYLOAD_TOO_LARGE, reason)
        };
        let body = read.map_err(timed_out)?.map_err(too_large)?;
        Ok((Request::from_parts(head, body.into()), permit))
    }

    /// The answer; a long one is told piece by piece, and counts until it was read.
    fn limit_response(&self, response: Response, active: ActiveRequest) -> Response {
        let (mut head, body) = response.into_parts();
        let body = match body.size_hint().exact() {
            Some(size) if size < LARGE_RESPONSE_BYTES => body,
            Some(size) => {
                let size_in_kib = u32::try_from(size >> 10).unwrap_or(MAX_RESPONSE_KIB);
                let budget = self.responses.clone();
                let Ok(permit) = budget.try_acquire_many_owned(size_in_kib.min(MAX_RESPONSE_KIB))
                else {
                    let reason = "other clients have not yet read their long answers; try again";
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
            // It goes on for as long as somebody listens.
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
    use super::{super::slots::SlotTable, *};

    #[tokio::test]
    async fn unread_responses_are_bounded() {
        let (limits, slots) = (Limits::default(), Arc::default());
        let respond = |mib: usize| {
            let active = SlotTable::acquire(&slots)
                .begin_request(false)
                .expect("there is room");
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
        // Whoever reads, or goes, makes room. A short one is always given.
        let first = unread.remove(0);
        assert_eq!(first.headers()[header::CONTENT_LENGTH], "14680064");
        let read = to_bytes(first.into_body(), usize::MAX).await;
        assert_eq!(read.expect("it comes").len(), 14 << 20);
        unread.push(respond(14));
        assert_eq!(count_ok(&unread), 4);
        assert_eq!(respond(0).status(), StatusCode::OK);
        // One that is longer than all that is counted is given where there is nothing else.
        unread.clear();
        assert_eq!(respond(80).status(), StatusCode::OK);
    }
}
