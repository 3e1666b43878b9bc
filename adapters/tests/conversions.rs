//! Conversions from and to the types of the standard library and of `k8s-openapi`.

use crate::on_fake::{template, worker};
use evenkeel::{Cause, Event, ExecutorId, Notice, PodTemplate, Span};
use k8s_openapi::api::{
    apps::v1::{Deployment, DeploymentSpec},
    core::v1::{Pod, PodSpec, PodTemplateSpec, Service},
};
use std::time::Duration;

#[test]
fn duration_rounds_up_and_saturates() {
    assert_eq!(Span::from(Duration::ZERO), Span(0));
    assert_eq!(Span::from(Duration::from_micros(1001)), Span(2));
    assert_eq!(Span::from(Duration::MAX), Span::NEVER);
    assert_eq!(Duration::from(Span::seconds(3)), Duration::from_secs(3));
}

#[test]
fn event_displays_its_notice_and_cause() {
    let event = Event::Notice(Notice::Lost {
        executor: ExecutorId::new(1, 2),
        cause: Cause::AppFailed { exit_code: Some(3) },
        evidence: Default::default(),
    });
    assert_eq!(event.to_string(), "lost 1-2: app_failed, exit code 3");
}

#[test]
fn kubernetes_types_give_the_same_template() {
    let spec: PodSpec = serde_json::from_value(worker()).expect("a pod spec");
    assert_eq!(PodTemplate::from_k8s(&spec), Ok(template()));
    let pod = Pod {
        spec: Some(spec),
        ..Pod::default()
    };
    assert_eq!(PodTemplate::from_k8s(&pod), Ok(template()));
    let pod = PodTemplateSpec {
        spec: pod.spec,
        metadata: None,
    };
    assert_eq!(PodTemplate::from_k8s(&pod), Ok(template()));
    let spec = Some(DeploymentSpec {
        template: pod,
        ..DeploymentSpec::default()
    });
    let deployment = Deployment {
        spec,
        ..Deployment::default()
    };
    assert_eq!(PodTemplate::from_k8s(&deployment), Ok(template()));
    assert!(PodTemplate::from_k8s(&Service::default()).is_err());
}

#[test]
fn template_has_the_given_image_and_command() {
    let template = PodTemplate::from_command("w:1", ["run", "-v"]).expect("a valid template");
    let container = &template.value()["spec"]["containers"][0];
    assert_eq!(container["image"], "w:1");
    assert_eq!(container["command"], serde_json::json!(["run", "-v"]));
    assert!(PodTemplate::from_image("").is_err());
}
