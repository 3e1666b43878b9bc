//! Requests for the pods of one Fleet, apart from those that the controller decides on.

use super::{Context, resource::Key};
use crate::{api::labels, kube::shared::objects::ObjectError};
use evenkeel_core::{ExecutorId, Uid, observed::RecordedState};
use serde::de::IgnoredAny;
use serde_json::{Value, json};
use std::sync::Arc;

#[derive(Clone)]
pub(super) struct Pods {
    pub context: Arc<Context>,
    pub fleet: Key,
}

impl Pods {
    pub fn name(&self, id: ExecutorId) -> String {
        id.pod_name(&self.fleet.1).to_string()
    }

    fn path(&self, id: ExecutorId) -> String {
        format!("/api/v1/namespaces/{}/pods/{}", self.fleet.0, self.name(id))
    }

    pub async fn get(&self, id: ExecutorId) -> Result<Value, ObjectError> {
        self.context.connection.objects().get(&self.path(id)).await
    }

    /// Sends a patch, unless the operator's term has ended. Returns whether it succeeded.
    pub async fn patch(&self, id: ExecutorId, patch: &Value) -> bool {
        if !self.context.term.is_active() {
            return false;
        }
        let objects = self.context.connection.objects();
        let result = objects.patch::<IgnoredAny>(&self.path(id), patch).await;
        if let Some(error) = result.as_ref().err().filter(|it| it.code != Some(404)) {
            tracing::warn!("cannot update pod {}: {error}", self.name(id));
        }
        result.is_ok()
    }

    pub async fn record_state(&self, id: ExecutorId, uid: &Uid, state: RecordedState) -> bool {
        let metadata = json!({"uid": uid.to_string(), "labels": {labels::STATE: state.name()}});
        self.patch(id, &json!({"metadata": metadata})).await
    }
}
