//! Requests for the pods of one Fleet, apart from those that the controller decides on.

use super::{Context, events::Events, resource::Key};
use evenkeel_core::{ExecutorId, operator::Written};
use evenkeel_kube::{KubeCluster, shared::objects::ObjectError};
use serde_json::Value;
use std::sync::Arc;

#[derive(Clone)]
pub(super) struct Pods {
    pub context: Arc<Context>,
    pub fleet: Key,
    /// The Fleet's client, which has the labels for new objects.
    pub cluster: Arc<KubeCluster>,
    pub events: Events,
}

/// Converts the result of a request for the state machine.
pub(super) fn written<T>(result: Result<T, ObjectError>) -> Written {
    match result {
        Ok(_) => Written::Done,
        Err(error) if matches!(error.code, Some(404 | 409)) => Written::Outdated,
        Err(error) if error.is_refusal() => Written::Refused(error.message),
        Err(error) => Written::Failed(error.message),
    }
}

impl Pods {
    pub fn name(&self, id: ExecutorId) -> String {
        id.pod_name(&self.fleet.1).to_string()
    }

    fn path(&self, id: ExecutorId) -> String {
        format!("/api/v1/namespaces/{}/pods/{}", self.fleet.0, self.name(id))
    }

    pub async fn get(&self, id: ExecutorId) -> Result<Value, ObjectError> {
        let objects = self.context.lanes.pods.turn(&self.fleet.0).await;
        objects.get(&self.path(id)).await
    }

    /// Sends a strategic merge patch of a pod or its `subresource`, unless the operator's term has
    /// ended. Reports a failure as an Event.
    pub async fn patch(
        &self,
        id: ExecutorId,
        subresource: &str,
        patch: &Value,
    ) -> Result<Value, ObjectError> {
        let objects = self.context.lanes.pods.turn(&self.fleet.0).await;
        if !self.context.term.is_active() {
            return Err(ObjectError {
                code: None,
                reason: String::new(),
                message: "this operator no longer leads".to_owned(),
            });
        }
        let result = objects
            .patch_strategically(&(self.path(id) + subresource), patch)
            .await;
        if let Some(error) = result
            .as_ref()
            .err()
            .filter(|it| !matches!(it.code, Some(404 | 409)))
        {
            let note = format!("cannot update pod {}: {error}", self.name(id));
            self.events.warn_rarely("PodUpdateFailed", &note);
        }
        result
    }
}
