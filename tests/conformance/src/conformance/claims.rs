//! Persistent volume claims (CLAIM): each is created once, listed on request, and removed once no
//! pod uses it.

use super::{FLEET, Stage, helpers::*};
use evenkeel::{
    api::labels,
    core::observed::{Listing, Outcome, Refusal},
    port::{ListParams, Request},
};
use futures::{StreamExt, stream};
use serde_json::{Value, json};
use std::time::Duration;
use tokio::time::Instant;

/// Returns the manifest of claim `number`, as `fleet` would create it.
fn claim(number: u32, fleet: &str) -> Value {
    json!({
        "apiVersion": "v1", "kind": "PersistentVolumeClaim",
        "metadata": {
            "name": claim_name(number),
            "labels": {
                labels::FLEET: fleet, labels::GROUP: "small", labels::MANAGED_BY.0: labels::MANAGED_BY.1,
            },
        },
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "10Gi"}}},
    })
}

fn claim_name(number: u32) -> String {
    format!("{FLEET}-claim-1-{number}")
}

async fn create_claim(stage: &dyn Stage, manifest: &Value) -> Outcome {
    let name = manifest["metadata"]["name"].as_str().expect("a name");
    let request = Request::CreateClaim {
        name: name.into(),
        manifest: manifest.to_string(),
    };
    stage.cluster().submit(request).await
}

/// Deletes a claim. Like the core, this retries if a slow server did not return the claim in time,
/// in which case nothing was written.
async fn delete_claim(stage: &dyn Stage, number: u32) -> Outcome {
    for _ in 0..60 {
        let name = claim_name(number).into();
        let outcome = stage.cluster().submit(Request::DeleteClaim { name }).await;
        if outcome != Outcome::Refused(Refusal::TooLate) {
            return outcome;
        }
    }
    panic!("the claim delete timed out on every attempt");
}

async fn list_with_claims(stage: &dyn Stage) -> Listing {
    let options = ListParams {
        claims: true,
        ..ListParams::default()
    };
    stage
        .cluster()
        .list(options, Duration::MAX)
        .await
        .expect("a list")
}

pub(super) async fn created_claim_is_listed_with_its_fields(stage: &dyn Stage) {
    let start = Instant::now();
    let (_, revision) = expect_done(&create_claim(stage, &claim(1, FLEET)).await);
    let listing = list_with_claims(stage).await;
    let view = &listing.claims[0];
    assert_eq!(*view.name, *claim_name(1));
    assert_eq!((&*view.group, view.bytes), ("small", 10 << 30));
    assert_eq!(
        (view.revision, view.deleting, view.class.clone()),
        (revision, false, None)
    );
    assert_age(view.age_ms, 0, start);
    let mut with_class = claim(2, FLEET);
    with_class["spec"]["storageClassName"] = json!("fast");
    expect_done(&create_claim(stage, &with_class).await);
    let listing = list_with_claims(stage).await;
    let class = listing.claims.iter().find_map(|claim| claim.class.clone());
    assert_eq!(class.as_deref(), Some("fast"));
}

pub(super) async fn claims_are_listed_only_on_request(stage: &dyn Stage) {
    expect_done(&create_claim(stage, &claim(1, FLEET)).await);
    let lists = |stage: &dyn Stage| {
        stage
            .cluster()
            .inspect()
            .expect("the cluster implements Inspect")
            .calls()
            .get("list")
            .copied()
            .unwrap_or(0)
    };
    let before = lists(stage);
    assert!(list(stage).await.claims.is_empty());
    assert_eq!(lists(stage), before + 1, "claims were not asked for");
    assert_eq!(list_with_claims(stage).await.claims.len(), 1);
    assert_eq!(lists(stage), before + 3);
}

pub(super) async fn only_own_claims_are_listed(stage: &dyn Stage) {
    expect_done(&create_claim(stage, &claim(1, FLEET)).await);
    stage.create_claim(&claim(2, "other").to_string()).await;
    let mut unlabelled = claim(3, FLEET);
    unlabelled["metadata"]["labels"] = json!({});
    stage.create_claim(&unlabelled.to_string()).await;
    // A claim without a group label belongs to no group, and is reported as undecodable.
    let mut groupless = claim(4, FLEET);
    groupless["metadata"]["labels"] = json!({labels::FLEET: FLEET});
    stage.create_claim(&groupless.to_string()).await;
    let listing = list_with_claims(stage).await;
    let named: Vec<_> = listing.claims.iter().map(|claim| &*claim.name).collect();
    assert_eq!(named, [claim_name(1)]);
    assert_eq!(listing.undecodable, [claim_name(4).into()]);
}

pub(super) async fn large_claim_list_is_complete(stage: &dyn Stage) {
    const CLAIMS: u32 = 510;
    let manifests: Vec<Value> = (1..=CLAIMS).map(|number| claim(number, FLEET)).collect();
    let created = stream::iter(&manifests)
        .map(|manifest| create_claim(stage, manifest))
        .buffer_unordered(32);
    let created: Vec<Outcome> = created.collect().await;
    for outcome in &created {
        expect_done(outcome);
    }
    assert_eq!(list_with_claims(stage).await.claims.len(), CLAIMS as usize);
}

pub(super) async fn repeated_create_is_idempotent(stage: &dyn Stage) {
    let first = create_claim(stage, &claim(1, FLEET)).await;
    expect_done(&first);
    assert_eq!(create_claim(stage, &claim(1, FLEET)).await, first);
}

pub(super) async fn foreign_claim_is_not_adopted(stage: &dyn Stage) {
    stage.create_claim(&claim(1, "other").to_string()).await;
    let taken = create_claim(stage, &claim(1, FLEET)).await;
    assert_eq!(taken, Outcome::Exists(None));
    assert!(list_with_claims(stage).await.claims.is_empty());
}

pub(super) async fn foreign_claim_is_not_deleted(stage: &dyn Stage) {
    stage.create_claim(&claim(1, "other").to_string()).await;
    assert_eq!(delete_claim(stage, 1).await, Outcome::Absent);
    let taken = create_claim(stage, &claim(1, FLEET)).await;
    assert_eq!(taken, Outcome::Exists(None), "the claim must still exist");
}

pub(super) async fn terminating_claim_is_not_reused(stage: &dyn Stage) {
    expect_done(&create_claim(stage, &claim(1, FLEET)).await);
    expect_done(&delete_claim(stage, 1).await);
    let taken = create_claim(stage, &claim(1, FLEET)).await;
    assert_eq!(taken, Outcome::Exists(None));
}

pub(super) async fn deleted_claim_terminates_then_disappears(stage: &dyn Stage) {
    let (uid, created) = expect_done(&create_claim(stage, &claim(1, FLEET)).await);
    let (deleted, revision) = expect_done(&delete_claim(stage, 1).await);
    assert_eq!(deleted, uid);
    let view = list_with_claims(stage).await.claims[0].clone();
    assert_eq!((view.deleting, view.revision), (true, revision));
    assert!(revision > created);
    expect_done(&delete_claim(stage, 1).await);
    stage.let_claim_go(&claim_name(1)).await;
    assert!(list_with_claims(stage).await.claims.is_empty());
    assert_eq!(delete_claim(stage, 1).await, Outcome::Absent);
}

pub(super) async fn malformed_claim_is_invalid(stage: &dyn Stage) {
    let mut nameless = claim(1, FLEET);
    nameless["metadata"]["name"] = json!("No_Name");
    let mut modeless = claim(1, FLEET);
    modeless["spec"]["accessModes"] = json!([]);
    let mut sizeless = claim(1, FLEET);
    sizeless["spec"]["resources"] = json!({});
    let mut unknown = claim(1, FLEET);
    unknown["spec"]["storageClass"] = json!("fast");
    for (manifest, field) in [
        (nameless, "metadata.name"),
        (modeless, "spec.accessModes"),
        (sizeless, "spec.resources[storage]"),
        (unknown, "spec.storageClass"),
    ] {
        match create_claim(stage, &manifest).await {
            Outcome::Refused(Refusal::Invalid(message)) => {
                assert!(message.contains(field), "{message}");
            }
            other => panic!("{field}: {other:?}"),
        }
    }
    assert!(list_with_claims(stage).await.claims.is_empty());
}

pub(super) async fn pod_reports_its_assigned_claim(stage: &dyn Stage) {
    let mut watch = Watch::from_now(stage).await;
    let mut pod = fleet_pod(1);
    let volume = |name: &str, claim: &str| json!({"name": name, "persistentVolumeClaim": {"claimName": claim}});
    pod["spec"]["volumes"] = json!([
        volume("evenkeel-claim", &claim_name(1)),
        // Claims that come from the pod template are not managed by the fleet.
        volume("shared", "data-set"),
        {"name": "scratch", "emptyDir": {}},
    ]);
    expect_done(&try_create(stage, &pod).await);
    let expected = [claim_name(1).into()];
    assert_eq!(watch.expect_seen().await.claims, expected);
    assert_eq!(list(stage).await.pods[0].claims, expected);
}
