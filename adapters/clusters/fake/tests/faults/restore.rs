//! etcd restored from an older backup.

use super::{super::kit::*, node, state};
use evenkeel_core::Uid;
use evenkeel_fake::{World, WorldConfig};
use evenkeel_port::{LeaseRequest, ListParams};

fn names(world: &World) -> Vec<&str> {
    world.pods().map(|pod| &*pod.metadata.name).collect()
}

#[test]
fn restore_discards_changes_after_backup() {
    let mut world = running("a");
    let backup = world.revision();
    let listing = world
        .list_pods(FLEET, ListParams::default())
        .expect("listed");
    for index in 0..5 {
        create(&mut world, &format!("b{index}"));
    }
    advance_ms(&mut world, 10_000);
    let last = world.revision();
    let open = watch(&mut world, "", last);
    assert!(world.restore(backup));
    assert_eq!(names(&world), ["a"]);
    assert_eq!(summarize(&drain(&mut world, open)), [("CLOSED", 0)]);
    assert!(
        world.revision() < last,
        "revisions continue from the backup"
    );
    let resumed = watch(&mut world, "", backup);
    assert_eq!(summarize(&drain(&mut world, resumed)), [("ERROR", 410)]);
    let ahead = watch(&mut world, "", last);
    create(&mut world, "c");
    assert_eq!(
        drain(&mut world, ahead),
        [],
        "a watch from a future revision is silent until that revision is reached"
    );
    let again = world
        .list_pods(FLEET, ListParams::default())
        .expect("listed");
    assert!(again.revision > listing.revision && again.revision.get() < last);
    advance_ms(&mut world, 10_000);
    assert_eq!(phase(&world, "a"), "Running", "its kubelet noticed nothing");
    assert_eq!(phase(&world, "c"), "Running");
    let taken: u32 = world.nodes().values().map(|node| node.pods_taken).sum();
    assert_eq!(taken, 2);
}

#[test]
fn kubelets_report_actual_state_after_restore() {
    let mut world = world();
    for name in ["fails", "stops", "forced", "starts"] {
        create(&mut world, name);
    }
    advance_ms(&mut world, 80);
    assert_eq!(phase(&world, "starts"), "Pending");
    let bound = world.revision();
    let original_node = node(&world, "starts");
    advance_ms(&mut world, 10_000);
    assert!(world.clone().restore(bound));
    let backup = world.revision();
    world.kill_container("fails", 3, None).expect("killed");
    world.delete_by_force("forced").expect("deleted");
    world.delete_as_other_client("stops").expect("deleted");
    let mut early = world.clone();
    advance_ms(&mut world, 10_000);
    assert_eq!(names(&world), ["fails", "starts"]);

    assert!(world.restore(backup));
    assert!(names(&world) == ["fails", "forced", "starts", "stops"]);
    assert_eq!(
        phase(&world, "fails"),
        "Running",
        "the phase comes from the backup"
    );
    advance_ms(&mut world, 5_000);
    assert_eq!(phase(&world, "fails"), "Failed");
    let code = state(&world, "fails", 0).terminated.expect("ended");
    assert_eq!(code.exit_code, 3);
    for name in ["forced", "stops"] {
        assert_eq!(
            phase(&world, name),
            "Running",
            "the restored pods run again"
        );
        let pod = world.pod(name).expect("the object exists");
        assert!(pod.metadata.deletion_timestamp.is_none());
    }

    assert!(early.restore(backup));
    advance_ms(&mut early, 5_000);
    assert_eq!(
        phase(&early, "stops"),
        "Failed",
        "the pod was being stopped"
    );
    assert!(early.restore(bound));
    advance_ms(&mut early, 60_000);
    assert_eq!(phase(&early, "starts"), "Running");
    assert_eq!(node(&early, "starts"), original_node);
}

#[test]
fn pod_unbound_in_backup_is_scheduled_again() {
    let mut world = world();
    create(&mut world, "a");
    let backup = world.revision();
    let uid = world
        .pod("a")
        .expect("the object exists")
        .metadata
        .uid
        .clone();
    advance_ms(&mut world, 10_000);
    assert!(world.restore(backup));
    assert_eq!(phase(&world, "a"), "Pending");
    assert_eq!(
        world.pod("a").expect("the object exists").spec.node_name,
        None
    );
    advance_ms(&mut world, 10_000);
    let pod = world.pod("a").expect("the object exists");
    assert_eq!((&pod.metadata.uid, &*pod.status.phase), (&uid, "Running"));
    let changes = world.changes_after(backup).count();
    assert_eq!(changes, 3, "bound, created and started, once each");
}

#[test]
fn leases_and_claims_are_restored_too() {
    let mut world = world();
    let created = world.lease(FLEET, &LeaseRequest::Create(lease("me", 1)));
    let created = created.expect("created").expect("shown");
    let backup = world.revision();
    let replaced = world.lease(
        FLEET,
        &LeaseRequest::Replace {
            uid: created.uid.clone(),
            revision: created.revision,
            spec: lease("me", 2),
        },
    );
    assert!(replaced.is_ok());
    world
        .api("test")
        .create_claim(&claim("c", FLEET))
        .expect("created");
    assert!(world.restore(backup));
    let restored = world.lease(FLEET, &LeaseRequest::Get);
    assert_eq!(restored, Ok(Some(created)));
    assert!(world.claim("c").is_none());
}

#[test]
fn owners_and_uids_are_restored() {
    let mut world = world();
    let driver = create(&mut world, "driver").metadata.uid.clone();
    let text = owned(&manifest("a"), &[&driver]);
    world.create_as_other_client(&text).expect("created");
    advance_ms(&mut world, 10_000);
    let backup = world.revision();
    world.delete_by_force("driver").expect("deleted");
    advance_ms(&mut world, 10_000);
    assert_eq!(names(&world), Vec::<&str>::new());
    assert!(world.restore(backup));
    advance_ms(&mut world, 60_000);
    assert_eq!(names(&world), ["a", "driver"], "the owner exists again");
    assert_eq!(
        Uid::from(&*world.pod("driver").expect("the object exists").metadata.uid),
        Uid::from(&*driver)
    );
    world.delete_by_force("driver").expect("deleted");
    advance_ms(&mut world, 10_000);
    assert_eq!(names(&world), Vec::<&str>::new());
}

#[test]
fn restore_requires_a_retained_revision() {
    let mut world = World::new(WorldConfig {
        history: 2,
        ..WorldConfig::default()
    });
    let first = world.revision();
    for name in ["a", "b", "c"] {
        create(&mut world, name);
    }
    let before = (world.revision(), names(&world).len());
    assert!(!world.restore(first));
    assert!(!world.restore(before.0 + 1));
    assert_eq!((world.revision(), names(&world).len()), before);
    assert!(world.restore(first + 1));
    assert_eq!(names(&world), ["a"]);
}
