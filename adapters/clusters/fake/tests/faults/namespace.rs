//! Namespaces in which pods cannot be created.

use super::super::kit::*;
use evenkeel_core::observed::{Outcome, Refusal};
use evenkeel_fake::Namespace;

#[test]
fn terminating_namespace_rejects_creates() {
    let mut world = running("a");
    world.set_namespace(Namespace::Terminating);
    let refused = world
        .create_as_other_client(&manifest("b"))
        .expect_err("403");
    let message = r#"pods "b" is forbidden: unable to create new content in namespace default because it is being terminated"#;
    assert_eq!((refused.code, &*refused.message), (403, message));
    assert_eq!(refused.causes, ["NamespaceTerminating"]);
    let gone = Outcome::Refused(Refusal::NamespaceGone);
    assert_eq!(world.submit(FLEET, &create_request("b")), gone);
    world.delete_as_other_client("a").expect("deleted");
    world.set_namespace(Namespace::Active);
    create(&mut world, "b");
}

#[test]
fn missing_namespace_is_not_found() {
    let mut world = world();
    world.set_namespace(Namespace::Missing);
    let refused = world
        .create_as_other_client(&manifest("a"))
        .expect_err("404");
    let message = r#"namespaces "default" not found"#;
    assert_eq!((refused.code, &*refused.message), (404, message));
    let gone = Outcome::Refused(Refusal::NamespaceGone);
    assert_eq!(world.submit(FLEET, &create_request("a")), gone);
}

#[test]
fn a_new_namespace_lacks_its_service_account_for_a_moment() {
    let mut world = world();
    world.set_service_account(false);
    let refused = world
        .create_as_other_client(&manifest("a"))
        .expect_err("403");
    let message = r#"pods "a" is forbidden: error looking up service account default/default: serviceaccount "default" not found"#;
    assert_eq!((refused.code, &*refused.message), (403, message));
    let gone = Outcome::Refused(Refusal::NamespaceGone);
    assert_eq!(world.submit(FLEET, &create_request("a")), gone);
    world.set_service_account(true);
    create(&mut world, "a");
}
