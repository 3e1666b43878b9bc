//! The Job controller and the TTL controller, for a Job without pods that serves as a timer
//! (LIVE-3).

use crate::{
    World,
    audit::Kind,
    objects::Object,
    timers::{ObjectKey, Timer},
};
use evenkeel_api::pod::Metadata;
use evenkeel_core::Span;
use serde_json::{Value, json};

/// Approximate reaction time of the Job controller.
const SYNC_DELAY: Span = Span(50);

impl World {
    pub(super) fn wake_job_controller(&mut self, job: &Metadata) {
        self.set_timer(SYNC_DELAY, Timer::SyncJob(ObjectKey::of(job)));
    }

    /// Starts a Job, fails it at its deadline, or deletes it after its time to live.
    pub(crate) fn sync_job(&mut self, key: &ObjectKey) {
        let job = self.object(Kind::Jobs, &key.name);
        let Some(job) = job.filter(|job| *job.metadata.uid == *key.uid).cloned() else {
            return;
        };
        let field = |name| job.content.get(name).unwrap_or(&Value::Null);
        let (spec, status, now) = (field("spec"), field("status"), self.wall_second());
        if spec["suspend"] == true {
            return;
        }
        let failed_at = &status["conditions"][0]["lastTransitionTime"];
        let (since, limit) = match (&status["startTime"], failed_at) {
            (Value::Null, _) => return self.set_job_status(&job, json!({"startTime": now})),
            (started_at, Value::Null) => (started_at, &spec["activeDeadlineSeconds"]),
            _ => (failed_at, &spec["ttlSecondsAfterFinished"]),
        };
        let since = since.as_str().and_then(|time| time.parse().ok());
        let Some((since, limit)) = since.zip(limit.as_u64()) else {
            return;
        };
        let due = Self::time_of(since).after(Span::seconds(limit));
        if self.now < due {
            self.timers.plan(due, Timer::SyncJob(key.clone()));
        } else if failed_at.is_null() {
            let conditions = ["FailureTarget", "Failed"].map(|kind| {
                json!({"type": kind, "status": "True", "reason": "DeadlineExceeded", "lastTransitionTime": now})
            });
            let status = json!({"startTime": status["startTime"], "conditions": conditions});
            self.set_job_status(&job, status);
        } else {
            let deleted = self.delete_object(Kind::Jobs, &key.name);
            debug_assert!(deleted.is_ok(), "{deleted:?}");
        }
    }

    fn set_job_status(&mut self, job: &Object, status: Value) {
        let mut job = job.clone();
        job.content.insert("status".to_owned(), status);
        self.wake_job_controller(&job.metadata);
        self.write_object(Kind::Jobs, job);
    }
}
