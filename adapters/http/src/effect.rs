//! The responses to requests that change the desired state. Each says what will happen.

use super::{Api, problem::Problem};
use axum::{
    http::{HeaderValue, StatusCode},
    response::{IntoResponse, Response},
};
use evenkeel_core::verdict::Request;
use evenkeel_runtime::{Internals, verdict::EFFECT_HEADER};

/// The result of a handler that changes the desired state.
pub(super) type EffectResult = Result<Response, Problem>;

/// Refuses `request` with 409 if it can have no effect. Otherwise calls `apply`, and responds with 204
/// once the change would survive a crash of this driver.
pub(super) async fn carry_out<E: Into<Problem>>(
    api: &Api,
    request: Request,
    apply: impl FnOnce() -> Result<(), E>,
) -> EffectResult {
    let is_saved = !matches!(request, Request::Shutdown(_));
    let effect = Internals(&api.handle).effect(request).await?;
    let effect = effect.map_err(|reason| Problem::new(StatusCode::CONFLICT, reason))?;
    apply().map_err(Into::into)?;
    if is_saved {
        api.handle.flush_targets().await;
    }
    let header = HeaderValue::try_from(effect).ok();
    let header = header.map(|effect| [(EFFECT_HEADER, effect)]);
    Ok((StatusCode::NO_CONTENT, header, ()).into_response())
}
