//! Applies the locked-down profile of `tests/rig/locked_down`.

use super::{Admin, ControlPlane, Guarded, TIMEOUT, workspace};
use serde_json::json;
use std::time::Instant;

impl ControlPlane {
    /// Locks down every namespace that is created from now on. See [`crate::compliant`] for pods that
    /// such a namespace admits.
    pub async fn lock_down(&mut self) {
        let program = workspace().join("tests/rig/locked_down");
        let flags = [
            "-B",
            &program.to_string_lossy(),
            "--host=127.0.0.1",
            &format!("--port={}", self.port),
            "--certificate=server.crt",
            "--key=server.key",
            "--ready-file=locked-down",
        ];
        self.profile = Some(Guarded::spawn(
            "python3".as_ref(),
            &flags.map(str::to_owned),
            self.dir.path(),
            &self.path("locked-down.log"),
        ));
        let deadline = Instant::now() + TIMEOUT;
        while !self.path("locked-down").exists() {
            self.pause(deadline, "the cluster is locked down").await;
        }
    }

    /// Returns whether [`lock_down`](Self::lock_down) has been called.
    #[must_use]
    pub fn is_locked_down(&self) -> bool {
        self.profile.is_some()
    }
}

impl Admin {
    /// Creates a namespace that is exempt from the profile's policies on images, labels, probes and
    /// limits. The rest of the profile applies.
    ///
    /// # Panics
    /// Panics if the server rejects the namespace.
    pub async fn create_namespace_without_policies(&self, name: &str) {
        let labels = json!({"locked-down.test/policies": "exempt"});
        let namespace = json!({"metadata": {"name": name, "labels": labels}});
        let created = self.post("/api/v1/namespaces", &namespace).await;
        created.unwrap_or_else(|error| panic!("namespace {name}: {error:?}"));
    }
}
