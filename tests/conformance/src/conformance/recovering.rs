//! Recovery from a lost response and from the loss of the adapter itself (GROW-3, LIVE-1).

use super::{FLEET, Stage, helpers::*};
use evenkeel::{
    core::observed::Outcome,
    port::{ListParams, Request},
};
use futures::FutureExt as _;
use std::time::Duration;

pub(super) async fn create_is_repeatable_after_a_lost_response(stage: &dyn Stage) {
    let pod = fleet_pod(1);
    // The request is dropped at its first wait, whether or not it was sent.
    let _ = try_create(stage, &pod).now_or_never();
    let uid = match try_create(stage, &pod).await {
        Outcome::Exists(Some(view)) => view.uid,
        outcome => expect_done(&outcome).0,
    };
    let listed = list(stage).await.pods.into_iter().map(|pod| pod.uid);
    assert_eq!(Vec::from_iter(listed), [uid]);
}

pub(super) async fn reopened_adapter_finds_only_remaining_pods(stage: &dyn Stage) {
    let (kept, _) = create_pod(stage, 1).await;
    let (deleted, _) = create_pod(stage, 2).await;
    expect_done(&delete(stage, 2, Some(&deleted), None).await);
    let reopened = stage.cluster_of(FLEET);
    let listing = reopened
        .list(ListParams::default(), Duration::MAX)
        .await
        .expect("a list");
    assert_eq!(names(&listing), [name(1)]);
    let pod = &listing.pods[0];
    assert_eq!(
        (&pod.uid, pod.labels.executor.as_deref()),
        (&kept, Some("1-1"))
    );
    let create = Request::Create {
        name: name(1).into(),
        manifest: fleet_pod(1).to_string(),
    };
    match reopened.submit(create).await {
        Outcome::Exists(Some(view)) => assert_eq!(view.uid, kept),
        other => panic!("{other:?}"),
    }
}
