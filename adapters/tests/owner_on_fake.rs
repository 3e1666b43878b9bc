//! A fleet on the fake cluster whose owner object is recreated or deleted (LIVE-3).

use crate::on_fake::{at_target, healthy_cluster, no_engine, template};
use evenkeel::{
    Diagnostic, Event, Fleet, Running,
    api::pod::OwnerReference,
    core::{input::Failure, plan::Unmet},
    fake::FakeCluster,
    port::{Cluster, Ownership, PodFilter, Wrapper, async_trait},
};
use std::{
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::time::sleep;

/// A fake cluster in which the Deployment `app` has the given UID, or does not exist.
struct Owned {
    fake: FakeCluster,
    uid: Mutex<Option<&'static str>>,
}

#[async_trait]
impl Wrapper for Owned {
    fn inner(&self) -> &dyn Cluster {
        &self.fake
    }

    fn ownership(&self) -> Option<&dyn Ownership> {
        Some(self)
    }
}

#[async_trait]
impl Ownership for Owned {
    fn take_ownerless(&self) -> bool {
        false
    }

    async fn own(&self, _: &OwnerReference, _: &PodFilter) -> Result<(), Failure> {
        Ok(())
    }

    async fn owner_now(&self, _: &OwnerReference) -> Result<Option<OwnerReference>, Failure> {
        Ok(self.uid.lock().expect("no panic").map(app))
    }
}

fn app(uid: &str) -> OwnerReference {
    OwnerReference {
        api_version: "apps/v1".to_owned(),
        kind: "Deployment".to_owned(),
        name: "app".to_owned(),
        uid: uid.to_owned(),
    }
}

impl Owned {
    /// Deletes the Deployment, and recreates it if `uid` is given.
    fn replace_owner(&self, uid: Option<&'static str>) {
        let before = std::mem::replace(&mut *self.uid.lock().expect("no panic"), uid);
        self.fake.world(|world| {
            before.inspect(|uid| world.delete_owner(uid));
            uid.inspect(|uid| world.add_owner(uid));
        });
    }

    /// Returns the UIDs in the pods' owner references.
    fn owners(&self) -> Vec<String> {
        self.fake.world(|world| {
            let owners = world.pods().flat_map(|pod| &pod.metadata.owner_references);
            owners.map(|owner| owner.uid.clone()).collect()
        })
    }
}

async fn start() -> (Arc<Owned>, Running) {
    let (fake, uid) = (healthy_cluster(), Mutex::default());
    let cluster = Arc::new(Owned { fake, uid });
    cluster.replace_owner(Some("first"));
    let builder = Fleet::builder("demo").config(no_engine());
    let builder = builder.owner(Some(app("first")));
    let fleet = builder.group("a", 3, template()).start(cluster.clone());
    let fleet = fleet.expect("the fleet starts");
    at_target(&fleet).await;
    (cluster, fleet)
}

#[tokio::test(start_paused = true)]
async fn recreated_owner_owns_new_executors() {
    let (cluster, fleet) = start().await;
    cluster.replace_owner(Some("second"));
    sleep(Duration::from_secs(120)).await;
    at_target(&fleet).await;
    assert_eq!(cluster.owners(), ["second"; 3]);
}

#[tokio::test(start_paused = true)]
async fn no_executors_are_created_without_owner() {
    let (cluster, mut fleet) = start().await;
    cluster.replace_owner(None);
    sleep(Duration::from_secs(60)).await;
    let creates = || cluster.fake.world(|world| world.calls("demo")["create"]);
    let before = creates();
    sleep(Duration::from_secs(3600)).await;
    assert_eq!((cluster.owners().len(), creates()), (0, before));
    let status = fleet.handle.status().borrow().clone();
    assert_eq!(status.groups["a"].short_for(Unmet::NotPermitted), 3);
    let view = fleet.handle.fleet_status().await;
    let reasons = &view.groups["a"].reasons;
    assert_eq!(
        (reasons[0].reason, reasons[0].executors),
        (evenkeel::core::plan::Reason::OwnerMissing, 3)
    );
    let message = "the executors' owner, Deployment \"app\", does not exist";
    assert_eq!(view.problems[0].message, message);
    assert_eq!(
        view.groups["a"].unmet[&Unmet::NotPermitted].says[0].says,
        message
    );
    let mut warnings = 0;
    while let Some(event) = fleet.events.try_recv() {
        if let Event::Trouble(warning) = &event
            && let Some(Diagnostic::OwnerMissing { owner, .. }) = warning.diagnostic()
        {
            assert_eq!(&*owner.name, "app");
            assert!(
                warning.to_string().contains("Deployment \"app\""),
                "{warning}"
            );
            warnings += 1;
        }
    }
    assert_eq!(warnings, 1);

    cluster.replace_owner(Some("second"));
    at_target(&fleet).await;
    assert_eq!(cluster.owners(), ["second"; 3]);
}
