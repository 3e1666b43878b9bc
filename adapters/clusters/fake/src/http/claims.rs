//! The requests for persistent volume claims.

use super::{ApiRequest, objects::check_preconditions, pods::patch_owners, response::Reply};
use crate::{
    Answer, Api,
    audit::{Kind, Verb},
};
use serde_json::json;

pub(super) fn handle(
    api: &mut Api<'_>,
    request: &ApiRequest,
    kind: Kind,
    verb: Verb,
) -> Answer<Reply> {
    let name = request.name();
    let result =
        match verb {
            Verb::List => {
                let list = api.list_claims(request.selector())?;
                return Ok(Reply::List {
                    revision: list.revision,
                    items: json!(list.items),
                    next: None,
                });
            }
            Verb::Get => return api.get_claim(name).map(Reply::object),
            Verb::Create => return api.create_claim(request.body()).map(Reply::object),
            Verb::Delete => check_preconditions(api.world, request, kind)
                .and_then(|_| api.world.delete_claim(name)),
            Verb::Patch if request.is_strategic_patch => patch_owners(api.world, request, kind)
                .and_then(|()| api.world.store.get_claim(name)),
            _ => Err(request.unsupported()),
        };
    api.log_result(kind, verb, name, result.map(Reply::object), Reply::revision)
}
