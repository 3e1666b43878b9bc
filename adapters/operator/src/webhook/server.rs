//! Serves the API server's `AdmissionReview` requests.

use super::{Webhook, eviction, identity::Identity};
use crate::worker_api::close_connection;
use axum::{
    Json, Router,
    extract::{ConnectInfo, Path, Request, State},
    http::StatusCode,
    middleware::{Next, from_fn_with_state, map_response},
    response::Response,
    routing::post,
};
use evenkeel_http::{connections::LimitedListener, peer::Peer, slots::Client, tls::TlsListener};
use evenkeel_port::util::lock;
use evenkeel_runtime::token::constant_time_eq;
use serde::Deserialize;
use serde_json::{Value, json};
use std::{
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{
    net::TcpListener,
    time::{sleep, timeout},
};

/// How long an answer may take. After 10 seconds, the API server would fail the request with a
/// status that `kubectl drain` does not retry.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(8);
/// How soon an operator serves a certificate that another one has generated.
const RELOAD_INTERVAL: Duration = Duration::from_secs(10);

#[derive(Deserialize)]
struct Review {
    request: AdmissionRequest,
}

/// The fields of an admission request that the webhook uses.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct AdmissionRequest {
    uid: String,
    operation: String,
    pub namespace: String,
    pub name: String,
    pub dry_run: bool,
    pub object: Value,
}

impl Webhook {
    /// Answers the API server. Never returns.
    pub async fn serve(self: Arc<Self>, listener: TcpListener) {
        let certificate = Arc::new(Mutex::new(self.identity.borrow().certificate.clone()));
        let listener = LimitedListener::new(TlsListener {
            listener,
            certificate: certificate.clone(),
        });
        // The API server would keep using an open connection to an operator that is shutting down.
        let router = Router::new()
            .route("/{token}", post(review))
            .route_layer(from_fn_with_state(self.clone(), authenticate))
            .layer(map_response(close_connection))
            .with_state(self.clone());
        let service = router.into_make_service_with_connect_info::<Peer>();
        let reload = async {
            loop {
                sleep(RELOAD_INTERVAL).await;
                if let Some(identity) = Identity::load(&self.objects, &self.namespace).await {
                    *lock(&certificate) = identity.certificate.clone();
                    self.identity.send_replace(identity);
                }
            }
        };
        tokio::select! {
            _ = axum::serve(listener, service) => {}
            () = reload => {}
        }
    }
}

async fn authenticate(
    State(webhook): State<Arc<Webhook>>,
    ConnectInfo(peer): ConnectInfo<Peer>,
    Path(token): Path<String>,
    request: Request,
    next: Next,
) -> Result<Response, StatusCode> {
    peer.slot.mark_requested();
    if !constant_time_eq(token.as_bytes(), webhook.identity.borrow().token.as_bytes()) {
        return Err(StatusCode::NOT_FOUND);
    }
    let _active = peer.slot.begin_request(Client::Owner);
    Ok(next.run(request).await)
}

async fn review(
    State(webhook): State<Arc<Webhook>>,
    Json(Review { request }): Json<Review>,
) -> Json<Value> {
    let answer = async {
        match &*request.operation {
            "CREATE" => eviction::review(&webhook, &request).await,
            // The configuration of version 0.3 also sends deletes.
            _ => Ok(None),
        }
    };
    let refusal = match timeout(ANSWER_TIMEOUT, answer).await {
        Ok(Ok(refusal)) => refusal,
        Ok(Err(error)) => Some(format!("a request of the operator has failed: {error}")),
        Err(_) => Some("a request of the operator has timed out".to_owned()),
    };
    let mut response = json!({"uid": request.uid, "allowed": refusal.is_none()});
    // `kubectl drain` retries this status, and aborts on any other.
    if let Some(message) = refusal {
        response["status"] = json!({"code": 429, "reason": "TooManyRequests", "message": message});
    }
    Json(
        json!({"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "response": response}),
    )
}
