//! Error responses in the format of RFC 9457: `application/problem+json`.

use axum::{
    Json,
    extract::rejection::{JsonRejection, PathRejection},
    http::{StatusCode, header},
    response::{IntoResponse, Response},
};
use evenkeel_runtime::{Closed, ScaleError};
use serde::Serialize;

/// An error, with its cause and how to fix it.
#[derive(Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Problem {
    /// The HTTP status code.
    status: u16,
    /// The reason phrase of the status code.
    title: &'static str,
    /// A description of this particular error.
    detail: String,
}

impl Problem {
    /// Returns an error response with this status code.
    pub fn new(status: StatusCode, detail: impl Into<String>) -> Self {
        Self {
            status: status.as_u16(),
            title: status.canonical_reason().unwrap_or_default(),
            detail: detail.into(),
        }
    }

    /// Returns a 404 response.
    pub fn not_found(detail: impl Into<String>) -> Self {
        Self::new(StatusCode::NOT_FOUND, detail)
    }

    pub(super) fn internal(detail: impl Into<String>) -> Self {
        Self::new(StatusCode::INTERNAL_SERVER_ERROR, detail)
    }

    pub(super) fn method_not_allowed() -> Self {
        let reason = "method not allowed for this path; see /openapi.json for the allowed methods";
        Self::new(StatusCode::METHOD_NOT_ALLOWED, reason)
    }
}

/// The result of a handler whose successful response has no body.
pub(super) type StatusResult = Result<StatusCode, Problem>;

/// Returns 204 if the fleet accepted the request, or else the error as a [`Problem`].
pub(super) fn no_content(result: Result<(), impl Into<Problem>>) -> StatusResult {
    match result {
        Ok(()) => Ok(StatusCode::NO_CONTENT),
        Err(error) => Err(error.into()),
    }
}

impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        let status = StatusCode::from_u16(self.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        let content_type = [(header::CONTENT_TYPE, "application/problem+json")];
        let challenge =
            (status == StatusCode::UNAUTHORIZED).then_some([(header::WWW_AUTHENTICATE, "Bearer")]);
        (status, content_type, challenge, Json(self)).into_response()
    }
}

impl From<Closed> for Problem {
    fn from(closed: Closed) -> Self {
        Self::new(StatusCode::GONE, closed.to_string())
    }
}

impl From<ScaleError> for Problem {
    fn from(error: ScaleError) -> Self {
        match error {
            ScaleError::Closed(closed) => closed.into(),
            ScaleError::NoSuchGroup(_) => Self::not_found(error.to_string()),
            _ => Self::new(StatusCode::UNPROCESSABLE_ENTITY, error.to_string()),
        }
    }
}

impl From<JsonRejection> for Problem {
    fn from(rejection: JsonRejection) -> Self {
        Self::new(rejection.status(), rejection.body_text())
    }
}

impl From<PathRejection> for Problem {
    fn from(rejection: PathRejection) -> Self {
        Self::new(rejection.status(), rejection.body_text())
    }
}
