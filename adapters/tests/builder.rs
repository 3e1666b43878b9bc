//! The fleet builder keeps the groups and templates of earlier calls.

use crate::on_fake::{at_target, healthy_cluster, no_engine, template_of};
use evenkeel::{
    Fleet, FleetBuilder, GroupSpec, PodTemplate,
    core::{Span, input::DesiredGroup},
    template::Templates,
};
use serde_json::json;
use std::sync::Arc;

fn template(image: &str) -> PodTemplate {
    template_of(json!({"containers": [{"name": "main", "image": image}]}))
}

fn unschedulable_template() -> PodTemplate {
    let nowhere = json!({"key": "kubernetes.io/hostname", "operator": "In", "values": ["nowhere"]});
    template_of(json!({
        "containers": [{"name": "main", "image": "unschedulable"}],
        "affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {
            "nodeSelectorTerms": [{"matchExpressions": [nowhere]}],
        }}},
    }))
}

/// Starts the fleet, and returns the sorted images of its pods once it is at its target.
async fn images_at_target(builder: FleetBuilder) -> Vec<String> {
    let cluster = healthy_cluster();
    let fleet = builder.config(no_engine()).start(Arc::new(cluster.clone()));
    let fleet = fleet.expect("the fleet starts");
    at_target(&fleet).await;
    let mut images: Vec<String> = cluster.world(|world| {
        world
            .pods()
            .filter(|pod| pod.metadata.deletion_timestamp.is_none())
            .filter_map(|pod| pod.spec.containers[0].image.clone())
            .collect()
    });
    images.sort();
    images
}

#[tokio::test(start_paused = true)]
async fn templates_and_wish_keep_earlier_groups_and_fallbacks() {
    let mut templates = Templates::new();
    let second = DesiredGroup {
        target: 2,
        maximum: None,
        template: templates.insert("second", template("second")),
    };
    let builder = Fleet::builder("demo")
        .group("first", 1, unschedulable_template())
        .fallback("first", Span::seconds(1), template("fallback"))
        .templates(templates)
        .desired_groups([("second".into(), second)].into());
    let images = images_at_target(builder).await;
    assert_eq!(images, ["fallback", "second", "second"]);
}

#[tokio::test(start_paused = true)]
async fn group_spec_adds_a_group_with_its_fallbacks() {
    let added = GroupSpec::new(unschedulable_template())
        .fallback(Span::seconds(1), template("fallback"))
        .target(1);
    let builder = Fleet::builder("demo")
        .group("first", 2, template("one"))
        .group_spec("second", added);
    assert_eq!(images_at_target(builder).await, ["fallback", "one", "one"]);
}

#[tokio::test(start_paused = true)]
async fn two_groups_with_one_name_are_an_error() {
    let first = || Fleet::builder("demo").group("a", 3, template("one"));
    for builder in [
        first().group("a", 1, template("two")),
        first().group_spec("a", GroupSpec::new(template("two"))),
    ] {
        let error = builder.start(Arc::new(healthy_cluster()));
        let error = error.expect_err("the name is used twice");
        assert_eq!(error.to_string(), r#"there are two groups named "a""#);
    }
}

#[tokio::test(start_paused = true)]
async fn group_spec_keeps_the_fallbacks_that_it_does_not_name() {
    let builder = Fleet::builder("demo")
        .fallback("a", Span::seconds(1), template("fallback"))
        .group_spec("a", GroupSpec::new(unschedulable_template()).target(1));
    assert_eq!(images_at_target(builder).await, ["fallback"]);
}
