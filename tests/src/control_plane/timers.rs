//! Reads and shortens the Jobs with which executors expire (LIVE-3).

use super::Admin;
use serde_json::{Value, json};

impl Admin {
    /// Returns the objects in the collection at `path`.
    ///
    /// # Panics
    /// Panics if the request fails.
    pub async fn items(&self, path: &str) -> Vec<Value> {
        let mut list = self.get(path).await.expect("a list");
        serde_json::from_value(list["items"].take()).expect("items")
    }

    /// Returns the timers of the fleets in `namespace`.
    pub async fn timers(&self, namespace: &str) -> Vec<Value> {
        let jobs = format!("/apis/batch/v1/namespaces/{namespace}/jobs");
        self.items(&format!("{jobs}?labelSelector=evenkeel.dev/fleet"))
            .await
    }

    /// Changes a timer's spec, unless the timer is gone.
    pub async fn patch_timer(&self, timer: &Value, spec: Value) {
        let field = |key: &str| timer["metadata"][key].as_str().unwrap_or_default();
        let path = format!(
            "/apis/batch/v1/namespaces/{}/jobs/{}",
            field("namespace"),
            field("name")
        );
        let _ = self.merge(&path, &json!({"spec": spec})).await;
    }

    /// Lets the timers in `namespace` expire now.
    pub async fn expire_timers(&self, namespace: &str) {
        for timer in self.timers(namespace).await {
            let spec = json!({"activeDeadlineSeconds": 1, "ttlSecondsAfterFinished": 0});
            self.patch_timer(&timer, spec).await;
        }
    }
}
