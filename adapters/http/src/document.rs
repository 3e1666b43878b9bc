//! The OpenAPI document. A test generates the checked-in file from the handlers, so only that test
//! has to build the generator.

use axum::{http::header, response::IntoResponse};

const TEXT: &str = include_str!("openapi.json");

pub(super) async fn show() -> impl IntoResponse {
    ([(header::CONTENT_TYPE, "application/json")], TEXT)
}

#[cfg(feature = "openapi")]
pub(super) mod generated {
    use super::super::*;
    use axum::http::StatusCode;
    use serde_json::{Value, json};
    use utoipa::OpenApi;

    #[derive(OpenApi)]
    #[openapi(
        info(
            title = "Evenkeel",
            description = "Sets the desired state of a fleet of executors, accepts reports about the \
                 executors, and streams their lifecycle events."
        ),
        paths(
            fleet::show,
            fleet::suspend,
            fleet::resume,
            fleet::shutdown,
            groups::set,
            groups::remove,
            groups::roll,
            fleet::metrics,
            life::all,
            reports::all,
            life::one,
            log::read,
            past::download,
            past::show,
            notices::listen,
            executors::registered,
            executors::idle,
            executors::busy,
            executors::drained,
            executors::release,
            executors::kill,
            executors::failed,
            executors::disrupted,
            executors::pool_wait,
            executors::metrics,
            work::report,
            pool::standby,
            pool::confirm,
            pool::hire,
            pool::start,
        )
    )]
    struct Handlers;

    /// Generates the document from the handlers, and adds the security scheme and a default error
    /// response to every operation.
    #[must_use]
    pub fn document() -> Value {
        let mut document = serde_json::to_value(Handlers::openapi()).expect("JSON");
        document["info"]["version"] = env!("CARGO_PKG_VERSION").into();
        document["components"]["securitySchemes"] = json!({
            "token": {"type": "http", "scheme": "bearer", "description": "Required if the server was started with a token"},
        });
        document["security"] = json!([{"token": []}, {}]);
        let problem = json!({
            "description": "An error, with its cause and how to fix it",
            "content": {"application/problem+json": {"schema": {"$ref": "#/components/schemas/Problem"}}},
        });
        let paths = document["paths"].as_object_mut().expect("paths");
        let methods = paths
            .values_mut()
            .flat_map(|path| path.as_object_mut().expect("methods").values_mut());
        for method in methods {
            let responses = method["responses"].as_object_mut().expect("responses");
            for (code, response) in responses.iter_mut() {
                if response["description"]
                    .as_str()
                    .unwrap_or_default()
                    .is_empty()
                {
                    let code = StatusCode::from_bytes(code.as_bytes()).expect("a code");
                    response["description"] = code.canonical_reason().into();
                }
            }
            responses.insert("default".to_owned(), problem.clone());
        }
        document
    }
}
