//! Sends the requests that concern the executors' owner (LIVE-3).

use super::state::{Task, TaskResult};
use crate::message::Message;
use evenkeel_core::{
    fleet::{CommandId, Event, Request, Response},
    input::Failure,
};
use evenkeel_port::{Cluster, PodFilter};
use std::time::Duration;
use tokio::time::timeout;

impl Task {
    pub(super) fn send_owner_request(&mut self, id: CommandId, request: Request) {
        let (cluster, pods) = (self.cluster.clone(), self.executor_pods.clone());
        let (inputs, permit) = (self.inputs.clone(), self.lease_permits.issue());
        let time_limit = match request {
            // These patch every pod, and the cluster limits each patch.
            Request::Repair(_) | Request::MoveDependents { .. } => Duration::MAX,
            _ => self.request_timeout(),
        };
        self.tasks.spawn(async move {
            let response = permit
                .run(timeout(time_limit, send(&*cluster, request, &*pods)))
                .await;
            let response = response.and_then(Result::ok).ok_or(Failure::TimedOut);
            let _ = inputs.send(Message::Event(Event::Owner(id, response.into())));
            TaskResult::Nothing
        });
    }
}

async fn send(cluster: &dyn Cluster, request: Request, pods: &PodFilter) -> Response {
    let Some(ownership) = cluster.ownership() else {
        return Response::Failed(Failure::Server(501).into());
    };
    match request {
        Request::SetLifetime {
            lifetime,
            takes_over,
        } => ownership
            .set_lifetime(&lifetime, takes_over)
            .await
            .map(Response::Bound)
            .into(),
        Request::ReadOwner(owner) => ownership
            .owner_now(&owner)
            .await
            .map(Response::Owner)
            .into(),
        Request::Repair(owner) => ownership
            .own(&owner, pods)
            .await
            .map(|()| Response::Done)
            .into(),
        request => ownership.request(request).await,
    }
}
