//! Classifies the API server's error responses into action outcomes (FAIL-3, SEE-5). This is the
//! only place that does so.

pub use evenkeel_core::fleet::asks_for_restricted;
use evenkeel_core::{
    input::Failure,
    observed::{Denial, Outcome, Refusal},
};

/// An error response, built from the Kubernetes `Status` body and the HTTP headers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Refused {
    /// The HTTP status code.
    pub code: u16,
    /// `Status.reason`, such as `AlreadyExists`, or `Unknown` if the `Status` has none. Empty if
    /// the body was not a `Status`.
    pub reason: String,
    /// `Status.message`, or the body as text.
    pub message: String,
    /// The reasons of `Status.details.causes`.
    pub causes: Vec<String>,
    /// The `Retry-After` header, in milliseconds.
    pub retry_after_ms: Option<u64>,
}

impl Refused {
    /// Returns `true` if the body was not a `Status`. Either a proxy sent the response, or the
    /// server did not read the request.
    #[must_use]
    pub fn is_foreign(&self) -> bool {
        self.reason.is_empty()
    }

    /// Returns `true` if the requested object or its namespace does not exist. A proxy in front of
    /// an unavailable API server may also return 404, but without the reason `NotFound`.
    #[must_use]
    pub fn is_absent(&self) -> bool {
        self.code == 404 && self.reason == "NotFound"
    }

    /// Returns `true` if admission control or validation has rejected a create for the object's
    /// content, unlike RBAC or a full quota.
    #[must_use]
    pub fn rejects_content(&self) -> bool {
        matches!(
            outcome(Write::Create, self),
            Outcome::Refused(Refusal::Forbidden(_) | Refusal::Invalid(_))
        )
    }

    fn has_cause(&self, reason: &str) -> bool {
        self.causes.iter().any(|cause| cause == reason)
    }
}

/// The kind of write request. The same response can mean different things for different verbs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Write {
    /// POST.
    Create,
    /// DELETE.
    Delete,
    /// PATCH.
    Patch,
    /// PATCH of a pod's `resize` subresource.
    Resize,
}

/// Classifies the error response to a write. Every possible response maps to an outcome.
///
/// `AlreadyExists` maps to `Exists(None)`. The adapter then sends one GET and fills in the pod that
/// it finds (GROW-3).
#[must_use]
pub fn outcome(write: Write, response: &Refused) -> Outcome {
    let message = || response.message.as_str().into();
    if let Some(refusal) = admission_refusal(write, response) {
        return Outcome::Refused(refusal);
    }
    match (response.code, write) {
        (401, _) => Outcome::Refused(Refusal::Unauthorized),
        // A proxy's own error page reveals nothing about the pod, except for 413 (too large) and
        // 429 (throttled).
        (code @ 400..500, _) if response.is_foreign() && !matches!(code, 413 | 429) => {
            Outcome::Unclear(Failure::Server(code).into())
        }
        (403, _) => Outcome::Refused(classify_forbidden(write, response)),
        // A proxy in front of an unavailable API server returns 404 for every request.
        (404, _) if !response.is_absent() => Outcome::Unclear(Failure::Server(404).into()),
        // A POST returns 404 if the namespace is missing.
        (404, Write::Create) => Outcome::Refused(Refusal::NamespaceGone),
        // Older servers have no `resize` subresource, so this 404 does not mean that the pod is
        // gone.
        (404, Write::Resize) if !response.message.starts_with("pods ") => {
            Outcome::Refused(Refusal::Invalid(message()))
        }
        (404 | 410, _) => Outcome::Absent,
        (409, Write::Create) if response.reason == "AlreadyExists" => Outcome::Exists(None),
        (409, Write::Create) => Outcome::Refused(Refusal::QuotaRace),
        // The server gave up retrying the patch after repeated write conflicts. The object still
        // exists.
        (409, Write::Patch | Write::Resize) if response.message.contains("has been modified;") => {
            Outcome::Refused(Refusal::QuotaRace)
        }
        (409, _) => Outcome::Conflict,
        // A PATCH with a different UID fails this way, because the field is immutable.
        (422, Write::Patch | Write::Resize) if response.message.contains("metadata.uid") => {
            Outcome::Conflict
        }
        (429, _) => Outcome::Refused(Refusal::Throttled {
            retry_after_ms: response.retry_after_ms,
        }),
        // An API server that is shutting down rejects all requests with Retry-After, and so do
        // proxies in front of an unavailable one. ServerTimeout means that the server could not
        // perform the request at this time.
        (code @ (500 | 503), _)
            if response.retry_after_ms.is_some()
                && (code == 503 || response.reason == "ServerTimeout") =>
        {
            Outcome::Refused(Refusal::Throttled {
                retry_after_ms: response.retry_after_ms,
            })
        }
        (400..500, _) => Outcome::Refused(Refusal::Invalid(message())),
        // A 5xx may have taken effect. A code below 400 comes from a proxy, not from the API
        // server.
        (code, _) => Outcome::Unclear(Failure::Server(code).into()),
    }
}

/// Classifies a response from admission control, or returns `None` if the response has another
/// source. A webhook's denial can have any status code, which then reveals nothing about the object
/// or the server. An unreachable webhook yields a 500 (Kubernetes 1.36).
fn admission_refusal(write: Write, response: &Refused) -> Option<Refusal> {
    let message = || response.message.as_str().into();
    let contains = |text: &str| response.message.contains(text);
    let webhook_failed = response.code == 500 && contains("failed calling webhook \"");
    let quota_timed_out = response.code == 500 && contains("resource quota evaluation timed out");
    let webhook_denied =
        response.message.starts_with("admission webhook \"") && contains("denied the request");
    let webhook_busy = webhook_denied && matches!(response.code, 429 | 500..);
    match write {
        Write::Create if quota_timed_out => Some(Refusal::Quota(message())),
        _ if quota_timed_out => Some(Refusal::NotPermitted(
            Denial::ServerNotReady,
            response.message.as_str().into(),
        )),
        _ if webhook_failed || webhook_busy => Some(Refusal::NotPermitted(
            Denial::WebhookFailing,
            response.message.as_str().into(),
        )),
        _ if webhook_denied && !matches!(response.code, 400 | 403 | 422) => {
            Some(Refusal::Forbidden(message()))
        }
        _ => None,
    }
}

/// Classifies a 403 by its message, which is the only thing that distinguishes the cases (observed
/// on Kubernetes 1.36).
fn classify_forbidden(write: Write, response: &Refused) -> Refusal {
    let contains = |text: &str| response.message.contains(text);
    if response.has_cause("NamespaceTerminating") {
        return Refusal::NamespaceGone;
    }
    // The last message means that pods of this priority class need a matching quota, which does not
    // exist yet.
    const QUOTA: [&str; 3] = [
        "exceeded quota",
        "status unknown for quota",
        "insufficient quota to consume",
    ];
    if QUOTA.iter().any(|text| contains(text)) {
        return Refusal::Quota(response.message.as_str().into());
    }
    // The service account of a new namespace is created shortly after the namespace.
    if contains("serviceaccount") && contains("not found") {
        return Refusal::NamespaceGone;
    }
    // These classes are cluster-scoped, and often installed separately from the fleet. The messages
    // come from the admission plugins `priority` and `runtimeclass`.
    if contains("is forbidden: no PriorityClass with name ") {
        return Refusal::NotPermitted(
            Denial::PriorityClassMissing,
            response.message.as_str().into(),
        );
    }
    if contains("is forbidden: pod rejected: RuntimeClass \"") && contains("\" not found") {
        return Refusal::NotPermitted(
            Denial::RuntimeClassMissing,
            response.message.as_str().into(),
        );
    }
    if Refusal::SERVER_NOT_READY.iter().any(|text| contains(text)) {
        return Refusal::NotPermitted(Denial::ServerNotReady, response.message.as_str().into());
    }
    // A server that has just started denies everyone but administrators until it has loaded its
    // roles.
    if write == Write::Create && contains("cannot create resource") {
        return Refusal::NotPermitted(Denial::Permission, response.message.as_str().into());
    }
    // The node is gone, and its pods will follow, or the node is too small for the new size.
    // Neither is a permission problem.
    let no_node = contains("node ") && contains("not found");
    let too_small = response.has_cause("NodeCapacity");
    if write == Write::Resize && (no_node || too_small) {
        return Refusal::Invalid(response.message.as_str().into());
    }
    Refusal::Forbidden(response.message.as_str().into())
}

/// Classifies the error response to a read or a lease request.
#[must_use]
pub fn failure(response: &Refused) -> Failure {
    match response.code {
        401 => Failure::Unauthorized,
        410 => Failure::Expired,
        429 => Failure::Throttled,
        400..500 if response.is_foreign() => Failure::Undecodable,
        // Treat a terminating namespace as missing: nothing can be created in it any more.
        403 if response.has_cause("NamespaceTerminating") => Failure::Server(404),
        403 => Failure::Forbidden,
        404 if !response.is_absent() => Failure::Undecodable,
        504 if response.has_cause("ResourceVersionTooLarge") => Failure::RevisionTooNew,
        code @ 400.. => Failure::Server(code),
        _ => Failure::Undecodable,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refused(code: u16, reason: &str, message: &str) -> Refused {
        Refused {
            code,
            reason: reason.into(),
            message: message.into(),
            ..Refused::default()
        }
    }

    /// The messages were recorded from Kubernetes 1.36.3; `kube_server` reproduces them against a
    /// real server.
    #[test]
    fn forbidden_is_classified_by_message() {
        let forbidden = |message: &str| outcome(Write::Create, &refused(403, "Forbidden", message));
        for message in [
            r#"pods "b" is forbidden: exceeded quota: few, requested: pods=1, used: pods=1, limited: pods=1"#,
            r#"pods "a" is forbidden: status unknown for quota: few, resources: pods"#,
            r#"pods "a" is forbidden: insufficient quota to consume: pods"#,
        ] {
            let quota = Outcome::Refused(Refusal::Quota(message.into()));
            assert_eq!(forbidden(message), quota);
        }
        let no_service_account = r#"pods "a" is forbidden: error looking up service account default/default: serviceaccount "default" not found"#;
        assert_eq!(
            forbidden(no_service_account),
            Outcome::Refused(Refusal::NamespaceGone)
        );
        let unpermitted = r#"pods is forbidden: User "nobody-much" cannot create resource "pods" in API group "" in the namespace "default""#;
        let held = Outcome::Refused(Refusal::NotPermitted(
            Denial::Permission,
            unpermitted.into(),
        ));
        assert_eq!(forbidden(unpermitted), held);
        for message in [
            r#"pods "a" is forbidden: failed quota: cpu: must specify limits.cpu for: main"#,
            r#"pods "a" is forbidden: maximum cpu usage per Container is 1, but limit is 2"#,
            r#"pods "a" is forbidden: violates PodSecurity "restricted:latest": allowPrivilegeEscalation != false"#,
            r#"pods "a" is forbidden: pod rejected: Pod's Overhead doesn't match RuntimeClass's defined Overhead"#,
            r#"pods "a" is forbidden: the integer value of priority (1) must not be provided in pod spec; priority admission controller computed 2 from the given PriorityClass name"#,
            r#"admission webhook "w.example.org" denied the request: no"#,
        ] {
            let rejected = Outcome::Refused(Refusal::Forbidden(message.into()));
            assert_eq!(forbidden(message), rejected);
        }
        let terminating = Refused {
            causes: vec!["NamespaceTerminating".into()],
            ..refused(
                403,
                "Forbidden",
                r#"pods "a" is forbidden: unable to create new content in namespace ending because it is being terminated"#,
            )
        };
        assert_eq!(
            outcome(Write::Create, &terminating),
            Outcome::Refused(Refusal::NamespaceGone)
        );
    }

    /// The messages are taken from the source of Kubernetes 1.36.3.
    #[test]
    fn missing_class_is_retryable() {
        for (message, denial) in [
            (
                r#"pods "a" is forbidden: no PriorityClass with name batch was found"#,
                Denial::PriorityClassMissing,
            ),
            (
                r#"pods "a" is forbidden: pod rejected: RuntimeClass "gvisor" not found"#,
                Denial::RuntimeClassMissing,
            ),
        ] {
            let refusal = classify_forbidden(Write::Create, &refused(403, "Forbidden", message));
            assert_eq!(refusal, Refusal::NotPermitted(denial, message.into()));
        }
    }

    /// The messages are taken from the Kubernetes source.
    #[test]
    fn server_side_403_is_retryable() {
        for message in [
            r#"pods "a" is forbidden: not yet ready to handle request"#,
            r#"pods "a" is forbidden: error looking up service account default/default: etcdserver: request timed out"#,
            r#"pods "a" is forbidden: unable to CREATE /v1, Resource=pods at this time because there was an error enforcing limit ranges"#,
        ] {
            for write in [Write::Create, Write::Delete, Write::Patch, Write::Resize] {
                let retryable = Refusal::NotPermitted(Denial::ServerNotReady, message.into());
                let response = refused(403, "Forbidden", message);
                assert_eq!(outcome(write, &response), Outcome::Refused(retryable));
            }
        }
    }

    /// The messages are those of Kubernetes 1.36.3, apart from the parts that the webhook and the
    /// network supply.
    #[test]
    fn webhook_errors_are_not_blamed_on_server_or_pod() {
        let webhook_failed = r#"Internal error occurred: failed calling webhook "w.example.org": failed to call webhook: Post "https://127.0.0.1:1/?timeout=10s": context deadline exceeded"#;
        let webhook_denied = r#"admission webhook "w.example.org" denied the request: no"#;
        let all = [Write::Create, Write::Delete, Write::Patch, Write::Resize];
        for write in all {
            for (code, message) in [
                (500, webhook_failed),
                (429, webhook_denied),
                (500, webhook_denied),
                (503, webhook_denied),
            ] {
                let retryable = Refusal::NotPermitted(Denial::WebhookFailing, message.into());
                assert_eq!(
                    outcome(write, &refused(code, "Unknown", message)),
                    Outcome::Refused(retryable),
                    "{write:?} {code}"
                );
            }
            for code in [401, 403, 404, 409, 410] {
                let forbidden = Outcome::Refused(Refusal::Forbidden(webhook_denied.into()));
                assert_eq!(
                    outcome(write, &refused(code, "Unknown", webhook_denied)),
                    forbidden,
                    "{code}"
                );
            }
        }
        let slow = "Internal error occurred: resource quota evaluation timed out";
        let slow = refused(500, "InternalError", slow);
        let message = slow.message.as_str().into();
        let quota = Outcome::Refused(Refusal::Quota(message));
        assert_eq!(outcome(Write::Create, &slow), quota);
    }

    #[test]
    fn retry_after_means_the_write_had_no_effect() {
        let with_retry_after = |code| Refused {
            retry_after_ms: Some(6000),
            ..refused(code, "", "m")
        };
        let throttled = Outcome::Refused(Refusal::Throttled {
            retry_after_ms: Some(6000),
        });
        for write in [Write::Create, Write::Delete, Write::Patch, Write::Resize] {
            for code in [429, 503] {
                assert_eq!(outcome(write, &with_retry_after(code)), throttled, "{code}");
            }
            let timeout = Refused {
                reason: "ServerTimeout".into(),
                ..with_retry_after(500)
            };
            assert_eq!(outcome(write, &timeout), throttled);
            // With these codes, the write may have taken effect despite Retry-After.
            for code in [500, 504] {
                let unclear = Outcome::Unclear(Failure::Server(code).into());
                assert_eq!(outcome(write, &with_retry_after(code)), unclear);
            }
        }
    }

    /// The messages are those of Kubernetes 1.36.3, apart from the policies' own text.
    #[test]
    fn security_context_refusals_are_recognized() {
        for (message, expected) in [
            (
                r#"pods "a" is forbidden: violates PodSecurity "restricted:latest": runAsNonRoot != true"#,
                true,
            ),
            (
                r#"pods "a" is forbidden: violates PodSecurity "restricted:v1.25": seccompProfile"#,
                true,
            ),
            (
                r#"would violate PodSecurity "restricted:latest": runAsNonRoot != true"#,
                true,
            ),
            (
                r#"pods "a" is forbidden: violates PodSecurity "baseline:latest": host namespaces"#,
                false,
            ),
            (
                r#"admission webhook "w.example.org" denied the request: spec.securityContext.runAsNonRoot must be true"#,
                true,
            ),
            (
                r#"pods "a" is forbidden: ValidatingAdmissionPolicy 'p' with binding 'b' denied request: securityContext.allowPrivilegeEscalation is to be false"#,
                true,
            ),
            (
                r#"admission webhook "w.example.org" denied the request: Privilege escalation container is not allowed: a"#,
                true,
            ),
            (
                r#"admission webhook "w.example.org" denied the request: no"#,
                false,
            ),
            (
                r#"pods "a" is forbidden: exceeded quota: seccomp, requested: pods=1, used: pods=1, limited: pods=1"#,
                false,
            ),
        ] {
            assert_eq!(asks_for_restricted(message), expected, "{message}");
        }
    }

    #[test]
    fn proxy_error_page_is_unclear() {
        let page = |code| refused(code, "", "RBAC: access denied");
        for write in [Write::Create, Write::Delete, Write::Patch, Write::Resize] {
            for code in [400, 403, 404, 409, 422] {
                let unclear = Outcome::Unclear(Failure::Server(code).into());
                assert_eq!(outcome(write, &page(code)), unclear);
                assert_eq!(failure(&page(code)), Failure::Undecodable);
            }
        }
        // These codes describe the request itself, so they apply even if a proxy sends them.
        let create = |code| outcome(Write::Create, &page(code));
        assert_eq!(create(401), Outcome::Refused(Refusal::Unauthorized));
        let throttled = Refusal::Throttled {
            retry_after_ms: None,
        };
        assert_eq!(create(429), Outcome::Refused(throttled));
        let too_large = Outcome::Refused(Refusal::Invalid("RBAC: access denied".into()));
        assert_eq!(create(413), too_large);
        // A webhook may deny a request without giving a reason.
        let denied = outcome(Write::Create, &refused(403, "Unknown", "no"));
        assert_eq!(denied, Outcome::Refused(Refusal::Forbidden("no".into())));
    }

    #[test]
    fn conflict_is_classified_per_verb() {
        let exists = refused(409, "AlreadyExists", r#"pods "a" already exists"#);
        assert_eq!(outcome(Write::Create, &exists), Outcome::Exists(None));
        let deleted = r#"object is being deleted: pods "a" already exists"#;
        let deleted = refused(409, "AlreadyExists", deleted);
        assert_eq!(outcome(Write::Create, &deleted), Outcome::Exists(None));
        let race = r#"Operation cannot be fulfilled on resourcequotas "few": the object has been modified; please apply your changes to the latest version and try again"#;
        let race = refused(409, "Conflict", race);
        let retryable = Outcome::Refused(Refusal::QuotaRace);
        assert_eq!(outcome(Write::Create, &race), retryable);
        let uid = "Operation cannot be fulfilled on pods \"a\": Precondition failed: UID in precondition: 1, UID in object meta: 2";
        let uid = refused(409, "Conflict", uid);
        assert_eq!(outcome(Write::Delete, &uid), Outcome::Conflict);
        assert_eq!(outcome(Write::Patch, &uid), Outcome::Conflict);
        let immutable =
            r#"Pod "a" is invalid: metadata.uid: Invalid value: "1": field is immutable"#;
        let immutable = refused(422, "Invalid", immutable);
        assert_eq!(outcome(Write::Patch, &immutable), Outcome::Conflict);
        let message = immutable.message.as_str().into();
        let invalid = Outcome::Refused(Refusal::Invalid(message));
        assert_eq!(outcome(Write::Create, &immutable), invalid);
        assert_eq!(outcome(Write::Resize, &immutable), Outcome::Conflict);
        let busy = r#"Operation cannot be fulfilled on pods "a": the object has been modified; please apply your changes to the latest version and try again"#;
        let busy = refused(409, "Conflict", busy);
        for write in [Write::Patch, Write::Resize] {
            assert_eq!(outcome(write, &busy), retryable);
        }
        assert_eq!(outcome(Write::Delete, &busy), Outcome::Conflict);
    }

    /// The messages were recorded from Kubernetes 1.36.3; `kube_server` reproduces them against a
    /// real server.
    #[test]
    fn impossible_resize_does_not_mean_pod_is_absent() {
        let resize = |response: &Refused| outcome(Write::Resize, response);
        let gone = refused(404, "NotFound", r#"pods "a" not found"#);
        assert_eq!(resize(&gone), Outcome::Absent);
        let unknown = refused(
            404,
            "NotFound",
            "the server could not find the requested resource",
        );
        let no_node = refused(
            403,
            "Forbidden",
            r#"pods "a" is forbidden: node "n" not found"#,
        );
        let too_small = Refused {
            causes: vec!["NodeCapacity".into()],
            ..refused(
                403,
                "Forbidden",
                r#"pods "a" is forbidden: node didn't have enough allocatable resources: memory, requested: 107374182400, allocatable: 8589934592"#,
            )
        };
        for response in [unknown, no_node, too_small] {
            let message = response.message.as_str().into();
            let refusal = Outcome::Refused(Refusal::Invalid(message));
            assert_eq!(resize(&response), refusal);
        }
        let rbac_denial = r#"pods "a" is forbidden: User "u" cannot patch resource "pods/resize" in API group "" in the namespace "default""#;
        let rbac_denial = refused(403, "Forbidden", rbac_denial);
        let message = rbac_denial.message.as_str().into();
        let forbidden = Outcome::Refused(Refusal::Forbidden(message));
        assert_eq!(resize(&rbac_denial), forbidden);
    }

    #[test]
    fn every_status_code_is_classified() {
        let create = |code| outcome(Write::Create, &refused(code, "Unknown", "m"));
        for code in [400, 413, 422] {
            let invalid = Outcome::Refused(Refusal::Invalid("m".into()));
            assert_eq!(create(code), invalid);
        }
        for code in [500, 502, 503, 504] {
            assert_eq!(create(code), Outcome::Unclear(Failure::Server(code).into()));
        }
        assert_eq!(create(401), Outcome::Refused(Refusal::Unauthorized));
        let absent = refused(404, "NotFound", "m");
        let no_namespace = Outcome::Refused(Refusal::NamespaceGone);
        assert_eq!(outcome(Write::Create, &absent), no_namespace);
        for write in [Write::Delete, Write::Patch] {
            assert_eq!(outcome(write, &absent), Outcome::Absent);
        }
        let throttled = Refused {
            retry_after_ms: Some(1000),
            ..refused(429, "", "")
        };
        for write in [Write::Create, Write::Delete, Write::Patch, Write::Resize] {
            let retry_after_ms = Some(1000);
            let refusal = Refusal::Throttled { retry_after_ms };
            assert_eq!(outcome(write, &throttled), Outcome::Refused(refusal));
        }
        // An outcome must never claim more than the response proves.
        for code in [302, 404] {
            assert_eq!(create(code), Outcome::Unclear(Failure::Server(code).into()));
        }
    }

    #[test]
    fn failed_reads_are_classified() {
        let code = |code| failure(&refused(code, "Unknown", ""));
        assert_eq!(code(401), Failure::Unauthorized);
        assert_eq!(code(403), Failure::Forbidden);
        assert_eq!(code(410), Failure::Expired);
        assert_eq!(code(404), Failure::Undecodable);
        assert_eq!(failure(&refused(404, "NotFound", "")), Failure::Server(404));
        assert_eq!(code(429), Failure::Throttled);
        assert_eq!(code(504), Failure::Server(504));
        let ahead = Refused {
            causes: vec!["ResourceVersionTooLarge".into()],
            ..refused(504, "Timeout", "Too large resource version: 9, current: 4")
        };
        assert_eq!(failure(&ahead), Failure::RevisionTooNew);
    }
}
