//! Pod templates, and the pods created from them.
//!
//! A [`PodTemplate`] is a PodTemplateSpec that you provide. It is validated on construction, so
//! mistakes are found before any pod is created. Each executor's pod is the template plus a name,
//! the fleet's labels, an owner, and the environment variables `EVENKEEL_FLEET`, `EVENKEEL_GROUP`,
//! `EVENKEEL_EXECUTOR_ID`, `EVENKEEL_EXECUTOR_NUMBER`, `EVENKEEL_EXECUTOR_TOKEN` and `EVENKEEL_URL`
//! in its containers. `restartPolicy` is always `Never`: an executor that exits is replaced, not
//! restarted. A template can [refer to the executor's number](PodTemplate::with_number_placeholder)
//! and [omit the variables](PodTemplate::without_injected_env).
//!
//! Templates are identified by their hash. When a group's template changes, its outdated executors
//! are replaced in a rollout (ROLL).
//!
//! ```
//! use evenkeel::PodTemplate;
//! use serde_json::json;
//!
//! let good = json!({"spec": {"containers": [{"name": "worker", "image": "worker:1"}]}});
//! assert_eq!(PodTemplate::from_value(good)?.main_container(), "worker");
//! let without_image = json!({"spec": {"containers": [{"name": "worker"}]}});
//! assert!(PodTemplate::from_value(without_image).is_err());
//! # Ok::<(), evenkeel::template::TemplateError>(())
//! ```

pub use evenkeel_port::template::{
    CLAIM_PATH, ClaimMount, ClaimPathError, FieldPath, PodContext, PodTemplate, ShortResources,
    ShortTemplate, Template, TemplateError, TemplateProblem, Templates, path,
};
