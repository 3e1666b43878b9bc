//! A failed start lists what `validate` lists.

use crate::{TIMEOUT, kit};
use evenkeel::PodTemplate;
use evenkeel_tests::{
    compliant,
    end_to_end::{Command, Fleet, Line, TestEnv},
};
use serde_json::{Value, json};
use std::{path::PathBuf, sync::Arc};

fn file(fleet: &Fleet, config: Value) -> PathBuf {
    let group = json!({"target": 3, "template": compliant::template("main", "worker:1")});
    let file = json!({"fleet": fleet.name, "cluster": "kube", "config": config, "groups": {"workers": group}});
    fleet.write("fleet.yaml", &file.to_string())
}

/// The Role allows only pods and the list of quotas, as one for Spark might.
pub async fn same_list_everywhere(env: &mut TestEnv) {
    for (name, with_leases) in [("pods-only", false), ("no-jobs", true)] {
        let fleet = env.fleet(name).await;
        let mut rules = vec![
            json!({"apiGroups": [""], "resources": ["pods", "resourcequotas"], "verbs": ["*"]}),
        ];
        let leases =
            json!({"apiGroups": ["coordination.k8s.io"], "resources": ["leases"], "verbs": ["*"]});
        rules.extend(with_leases.then_some(leases));
        let kubeconfig = kit::grant(env, &fleet, rules).await;
        kit::limit(env, &fleet, "few", json!({"pods": "2"})).await;
        let file = file(&fleet, json!({"engine": "none"}));
        let validated = kit::validate(&fleet, &file, &kubeconfig)
            .run(TIMEOUT)
            .await
            .errors();
        let expected = kit::errors(&validated);
        for part in [
            "create on jobs.batch",
            "pods is limited to 2 with 0 in use",
            "raise it to 3",
        ] {
            assert!(
                expected.iter().any(|it| it.contains(part)),
                "{part}: {validated}"
            );
        }
        assert_eq!(
            validated.contains("`config.lease_file`"),
            !with_leases,
            "{validated}"
        );

        let run = fleet
            .run_with_kubeconfig(&file, &kubeconfig)
            .args(["--for", "8s"]);
        let output = run.run(TIMEOUT).await;
        let template = PodTemplate::from_value(compliant::template("main", "worker:1"));
        let builder = evenkeel::Fleet::builder(name).group("workers", 3, template.expect("valid"));
        let running = builder.start(Arc::new(fleet.cluster(&kubeconfig).await));
        let error = running.expect("started").handle.wait_until_ready().await;
        for text in [
            output.text() + "\n" + &output.errors(),
            error.expect_err("blocked").to_string(),
        ] {
            let (_, list) = text.split_once("found these obstacles:").expect(&text);
            assert_eq!(kit::errors(list), expected, "{text}");
            assert!(list.contains("kind: Role"), "{text}");
        }
    }
}

pub async fn running_fleet_needs_no_more_quota(env: &mut TestEnv) {
    let fleet = env.fleet("exact").await;
    let hard =
        json!({"pods": "3", "count/jobs.batch": "1", "count/leases.coordination.k8s.io": "2"});
    kit::limit(env, &fleet, "exact", hard).await;
    let file = file(&fleet, json!({"engine": "none", "healthy_after": "1s"}));
    let mut run = fleet.run(&file).args(["--format", "json"]).start();
    run.wait_for_line("at target", TIMEOUT, Line::at_target)
        .await;
    let before = env.plane.audit().len();
    let output = kit::validate(&fleet, &file, env.kubeconfig())
        .run(TIMEOUT)
        .await;
    assert_eq!(output.code(), Some(0), "{}", output.errors());
    run.kill().await;
    for request in &env.plane.audit()[before..] {
        if request.namespace() == "exact" && matches!(&*request.verb, "create" | "delete") {
            let is_drivers_event = request.resource() == "events";
            assert!(
                request.request_uri.contains("dryRun=All") || is_drivers_event,
                "{}",
                request.request_uri
            );
        }
    }
}

pub async fn missing_namespace(env: &mut TestEnv) {
    let fleet = env.fleet("elsewhere").await;
    let file = file(&fleet, json!({}));
    let command = Command::new().arg("validate").arg(file);
    let command = command.args(["--namespace", "missing", "--kubeconfig"]);
    let output = command.arg(env.plane.kubeconfig()).run(TIMEOUT).await;
    let expected = ["namespace missing does not exist; create it, or set `namespace`"];
    assert_eq!(kit::errors(&output.errors()), expected);
    assert_eq!(output.code(), Some(1));
}
