//! Checks that programs written against the deprecated names still compile and behave the same.
#![allow(deprecated, reason = "these tests use the old names on purpose")]

use async_trait::async_trait;
use evenkeel::{
    api::waits::Waits,
    core::{
        Revision, Uid,
        config::{Failing, Living, Minimum, More},
        input::{Failure, GroupWish, LeaseNews, Listing, Memory, Outcome, WatchEnd, WatchEvent},
        output::LeaseWish,
    },
    defaults,
    fake::{Weather, World, WorldConfig},
    file,
    port::{Cluster, Lease, LeaseError, LeaseRequest, ListWish, Request},
    shell::Trouble,
};
use futures::stream::BoxStream;
use serde_json::{json, to_value};
use std::collections::BTreeMap;

/// A cluster that overrides only the old names of the trait's methods.
struct OldCluster;

#[async_trait]
impl Cluster for OldCluster {
    fn fleet(&self) -> &str {
        "old"
    }

    async fn list(&self, _: ListWish) -> Result<Listing, Failure> {
        Err(Failure::Unreachable)
    }

    async fn watch(&self, _: Revision) -> Result<BoxStream<'static, WatchEvent>, WatchEnd> {
        std::future::pending().await
    }

    async fn execute(&self, _: Request) -> Outcome {
        Outcome::Absent
    }

    async fn lease(&self, _: LeaseRequest) -> Result<Option<Lease>, LeaseError> {
        Err(LeaseError::Absent)
    }

    fn kept_by(&self) -> Option<String> {
        Some("a lock file".to_owned())
    }

    async fn told_of(&self, pod: &str) -> Result<Option<Waits>, Failure> {
        Ok(Some(Waits {
            unscheduled: true,
            says: format!("{pod} has no node"),
        }))
    }

    fn calls(&self) -> BTreeMap<&'static str, u64> {
        BTreeMap::new()
    }
}

#[tokio::test]
async fn new_trait_methods_call_old_implementations() {
    assert_eq!(OldCluster.lease_blocker().as_deref(), Some("a lock file"));
    let uid = Uid::from("uid");
    let reason = OldCluster.reason_from_events("a", &uid).await;
    let reason = reason.expect("no error").expect("a reason");
    assert_eq!(reason.says, "a has no node");
}

#[test]
fn variants_can_be_imported_through_old_enum_names() {
    use evenkeel::core::config::{AtRest::*, TooMany::*};

    let config = defaults::config();
    let Failing {
        on_max_failures, ..
    } = config.failing;
    let halts = match on_max_failures {
        Halt => true,
        BackOff => false,
    };
    assert!(halts);
    assert_eq!(config.costs.on_max_idle, Suspend);
    assert!(config.living.lease_duration > Living::MARGIN);
}

#[test]
fn serialized_forms_are_unchanged() {
    let wish = GroupWish {
        target: 1,
        maximum: None,
        template: 2,
    };
    let more = More {
        percent: 150,
        max: 9,
    };
    let minimum = Minimum {
        executors: 3,
        within: evenkeel::core::Span(4),
    };
    let values = (wish, more, minimum, LeaseWish::Take, LeaseNews::Lost);
    let expected = json!([
        {"target": 1, "maximum": null, "template": 2},
        {"percent": 150, "max": 9},
        {"executors": 3, "within": 4},
        "Take",
        "Lost",
    ]);
    assert_eq!(to_value(values).expect("JSON"), expected);
    let memory: Memory = serde_json::from_value(json!({"halted": true})).expect("a checkpoint");
    assert!(memory.halted);
}

#[test]
fn accessors_read_the_old_fields() {
    let weather = Weather {
        nodes: 3,
        ..Weather::default()
    };
    let config = WorldConfig {
        weather,
        ..WorldConfig::default()
    };
    assert_eq!(config.fault_profile().nodes, 3);
    assert_eq!(World::new(config).weather().nodes, 3);

    let text = "fleet: a\ngroups: {a: {target: 2, image: 'worker:1'}}";
    let mut file = file::parse(text, "fleet.yaml").expect("a valid file");
    file.groups.get_mut("a").expect("the group").wish.target = 5;
    assert_eq!(file.groups["a"].desired().target, 5);
    assert_eq!(file.wishes(), file.desired_groups());

    let mut trouble = Trouble::from("failed".to_owned());
    (trouble.of, trouble.over) = (Some("listing the pods"), true);
    assert_eq!(trouble.operation(), Some("listing the pods"));
    assert!(trouble.is_resolved());
}
