//! Renders the handlers' results as HTTP responses.

use super::{
    ApiRequest, Content, Watch,
    request::{Route, type_of},
};
use crate::audit::{Kind, Verb};
use evenkeel_api::answer::Refused;
use http::{HeaderValue, Response, header};
use jiff::Timestamp;
use serde::Serialize;
use serde_json::{Value, json};

const JSON: &str = "application/json";

/// The result of a successful request.
pub(super) enum Reply {
    Object(Value),
    /// A page of a list.
    List {
        revision: u64,
        items: Value,
        next: Option<String>,
    },
    /// The object with this UID is gone, and the server does not return it.
    Deleted(String),
    Watch(Watch),
}

impl Reply {
    pub fn object(object: impl Serialize) -> Self {
        Self::Object(json!(object))
    }

    /// Returns the revision for the audit log.
    pub fn revision(&self) -> Option<u64> {
        match self {
            Self::Object(object) => object["metadata"]["resourceVersion"].as_str()?.parse().ok(),
            Self::List { revision, .. } => Some(*revision),
            Self::Deleted(_) | Self::Watch(_) => None,
        }
    }
}

/// Adds the `apiVersion` and the `kind` to an object.
pub(super) fn with_type(kind: Kind, mut object: Value) -> Value {
    let (version, name) = type_of(kind);
    (object["apiVersion"], object["kind"]) = (version.into(), name.into());
    object
}

pub(super) fn success(request: &ApiRequest, reply: Reply) -> Response<Content> {
    let code = match request.route {
        Route::Resource(_, Verb::Create) | Route::AccessReview => 201,
        _ => 200,
    };
    let kind = request.target().map(|(kind, _)| kind);
    let body = match (reply, kind) {
        (Reply::Watch(watch), _) => return response(code, JSON, Content::Watch(watch)),
        (Reply::Object(mut object), Some(_)) if request.accepts_metadata_only => json!({
            "apiVersion": "meta.k8s.io/v1", "kind": "PartialObjectMetadata",
            "metadata": object["metadata"].take(),
        }),
        (Reply::Object(object), Some(kind)) => with_type(kind, object),
        (Reply::Object(object), None) => object,
        (
            Reply::List {
                revision,
                items,
                next,
            },
            kind,
        ) => {
            let (version, name) = kind.map(type_of).unwrap_or_default();
            let mut list = json!({
                "apiVersion": version, "kind": format!("{name}List"),
                "metadata": {"resourceVersion": revision.to_string()},
            });
            list["items"] = items;
            if let Some(token) = next {
                list["metadata"]["continue"] = token.into();
            }
            list
        }
        (Reply::Deleted(uid), _) => json!({
            "apiVersion": "v1", "kind": "Status", "metadata": {}, "status": "Success",
            "details": {"name": request.name, "uid": uid},
        }),
    };
    response(code, JSON, Content::Full(body.to_string().into()))
}

pub(super) fn failure(refused: &Refused) -> Response<Content> {
    // The server omits the reason from the `Status` of some internal errors.
    let (content_type, body) = match refused.is_foreign() && refused.code != 500 {
        true => ("text/plain; charset=utf-8", refused.message.clone()),
        false => (JSON, status(refused).to_string()),
    };
    let mut response = response(refused.code, content_type, Content::Full(body.into()));
    if let Some(millis) = refused.retry_after_ms {
        let seconds = millis.div_ceil(1000).into();
        response.headers_mut().insert(header::RETRY_AFTER, seconds);
    }
    response
}

/// Returns the `Status` object of an error.
pub(super) fn status(refused: &Refused) -> Value {
    let causes = refused.causes.iter().map(|it| json!({"reason": it}));
    json!({
        "apiVersion": "v1", "kind": "Status", "metadata": {}, "status": "Failure",
        "code": refused.code, "reason": refused.reason, "message": refused.message,
        "details": {"causes": Vec::from_iter(causes)},
    })
}

pub(super) fn with_date(mut response: Response<Content>, now: Timestamp) -> Response<Content> {
    let date = now.strftime("%a, %d %b %Y %H:%M:%S GMT").to_string();
    let date = HeaderValue::try_from(date).expect("a date is ASCII");
    response.headers_mut().insert(header::DATE, date);
    response
}

fn response(code: u16, content_type: &str, content: Content) -> Response<Content> {
    let head = Response::builder().status(code);
    let response = head
        .header(header::CONTENT_TYPE, content_type)
        .body(content);
    response.expect("an injected fault has a valid status code")
}
