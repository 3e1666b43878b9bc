//! Behavior that only a real API server shows: the wording of each rejection (FAIL-3), credentials,
//! owners and request counts.

use evenkeel::{
    api::owner::Owner,
    core::{
        ExecutorId, Group,
        config::EngineMode,
        input::Failure,
        observed::{Denial, Outcome, Refusal, WatchEnd},
    },
    kube::{ConnectError, KubeCluster, KubeOptions, OwnerError, missing_features},
    port::{
        AvoidedNodes, Cluster, Inspect as _, LeaseError, LeaseRequest, LeaseSpec, ListParams,
        Request,
    },
    template::{PodContext, PodTemplate, ShortTemplate},
};
use evenkeel_api::answer::asks_for_restricted;
use evenkeel_tests::{
    control_plane::{
        Admin, ControlPlane, Webhook, assets, should_skip, should_skip_without_kubectl,
    },
    end_to_end::wait_until,
};
use futures::future::LocalBoxFuture;
use libtest_mimic::{Arguments, Trial};
use serde_json::{Value, json};
use std::{path::PathBuf, process::Stdio, sync::Arc, time::Duration};
use tokio::{process::Command, runtime::Runtime};

#[path = "../../adapters/clusters/kube/src/config/cases.rs"]
mod cases;

type Check = for<'a> fn(&'a ControlPlane) -> LocalBoxFuture<'a, ()>;

const CHECKS: &[(&str, Check)] = &[
    ("quota", |plane| Box::pin(quota(plane))),
    ("admission", |plane| Box::pin(admission(plane))),
    ("webhooks", |plane| Box::pin(webhooks(plane))),
    ("dry_run", |plane| Box::pin(dry_run(plane))),
    ("pod_events", |plane| Box::pin(pod_events(plane))),
    ("karpenter", |plane| Box::pin(karpenter(plane))),
    ("namespaces", |plane| Box::pin(namespaces(plane))),
    ("permissions", |plane| Box::pin(permissions(plane))),
    ("version", |plane| Box::pin(version(plane))),
    ("too_large", |plane| Box::pin(too_large(plane))),
    ("credential_reload", |plane| {
        Box::pin(credential_reload(plane))
    }),
    ("probe", |plane| Box::pin(probe(plane))),
    ("kubeconfigs", |plane| Box::pin(kubeconfigs(plane))),
    ("proxies", |_| Box::pin(proxies())),
    ("owners", |plane| Box::pin(owners(plane))),
    ("counts", |plane| Box::pin(counts(plane))),
    ("headers", |plane| Box::pin(headers(plane))),
];

fn main() {
    let mut arguments = Arguments::from_args();
    // The checks share one server and would see each other's changes.
    arguments.test_threads = Some(1);
    let missing = !arguments.list && should_skip("kube_server");
    let runtime = Arc::new(Runtime::new().expect("a runtime"));
    let running = (!missing && !arguments.list)
        .then(|| Arc::new(runtime.block_on(ControlPlane::builder().start())));
    let mut trials: Vec<Trial> = CHECKS
        .iter()
        .map(|(name, check)| {
            let (runtime, running) = (runtime.clone(), running.clone());
            Trial::test(*name, move || {
                let plane = running.expect("checks are ignored without a control plane");
                runtime.block_on(check(&plane));
                Ok(())
            })
            .with_ignored_flag(missing)
        })
        .collect();
    let other = runtime.clone();
    trials.push(
        Trial::test("service_accounts", move || {
            other.block_on(service_accounts());
            Ok(())
        })
        .with_ignored_flag(missing),
    );
    let conclusion = libtest_mimic::run(&arguments, trials);
    drop(running);
    conclusion.exit();
}

fn cluster(plane: &ControlPlane, namespace: &str) -> KubeCluster {
    KubeCluster::from_client(plane.client(), namespace, "demo")
}

fn pod(name: &str) -> Value {
    json!({
        "apiVersion": "v1", "kind": "Pod", "metadata": {"name": name},
        "spec": {"restartPolicy": "Never", "containers": [{"name": "main", "image": "registry.example/worker:1"}]},
    })
}

async fn create(cluster: &KubeCluster, pod: &Value) -> Outcome {
    let name = pod["metadata"]["name"].as_str().expect("a name").into();
    let manifest = pod.to_string();
    cluster.submit(Request::Create { name, manifest }).await
}

#[track_caller]
fn assert_refused(
    outcome: &Outcome,
    refusal: impl Fn(evenkeel::core::Name) -> Refusal,
    expected_text: &str,
) {
    let message = match outcome {
        Outcome::Refused(
            Refusal::Quota(message)
            | Refusal::NotPermitted(_, message)
            | Refusal::Forbidden(message)
            | Refusal::Invalid(message),
        ) => message.clone(),
        other => panic!("{other:?}"),
    };
    assert_eq!(*outcome, Outcome::Refused(refusal(message.clone())));
    assert!(message.contains(expected_text), "{message}");
}

fn denied(denial: Denial) -> impl Fn(evenkeel::core::Name) -> Refusal {
    move |message| Refusal::NotPermitted(denial, message)
}

async fn create_object(admin: &Admin, path: &str, object: Value) -> Value {
    let created = admin.post(path, &object).await;
    created.unwrap_or_else(|refusal| panic!("{path}: {refusal:?}"))
}

/// Events outlive their pod, and a later pod can have the same name.
async fn pod_events(plane: &ControlPlane) {
    let admin = plane.admin();
    admin.create_namespace("events").await;
    let event = json!({
        "apiVersion": "v1", "kind": "Event", "metadata": {"name": "old"},
        "type": "Warning", "reason": "FailedMount",
        "involvedObject": {"kind": "Pod", "namespace": "events", "name": "a", "uid": "earlier"},
        "message": "MountVolume.SetUp failed for volume \"keys\" : secret \"typo\" not found",
    });
    create_object(&admin, "/api/v1/namespaces/events/events", event).await;
    let cluster = cluster(plane, "events");
    let earlier = cluster.reason_from_events("a", &"earlier".into()).await;
    let earlier = earlier.expect("a response").expect("a reason");
    assert!(earlier.says.contains("typo"), "{}", earlier.says);
    let later = cluster.reason_from_events("a", &"later".into()).await;
    assert!(later.expect("a response").is_none());
}

/// Returns whether a new client avoids a node with a preferred affinity.
async fn only_prefers_other_nodes(plane: &ControlPlane) -> bool {
    let (name, manifest) = ("p".into(), r#"{"spec":{}}"#.to_owned());
    let (request, avoid) = (
        Request::Create { name, manifest },
        AvoidedNodes::new(vec!["bad".into()], false),
    );
    let prepared = cluster(plane, "default")
        .prepare(request.clone(), &avoid)
        .await;
    prepared == request.with_deprioritized_nodes(&avoid.nodes)
}

/// Karpenter is detected by the API group of its custom resources.
async fn karpenter(plane: &ControlPlane) {
    assert!(!only_prefers_other_nodes(plane).await);
    let schema = json!({"openAPIV3Schema": {"type": "object"}});
    let definition = json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {"name": "nodepools.karpenter.sh"},
        "spec": {
            "group": "karpenter.sh", "scope": "Cluster",
            "names": {"plural": "nodepools", "kind": "NodePool"},
            "versions": [{"name": "v1", "served": true, "storage": true, "schema": schema}],
        },
    });
    let path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
    create_object(&plane.admin(), path, definition).await;
    // Each client caches its result, so every attempt uses a new one.
    let detected = async {
        while !only_prefers_other_nodes(plane).await {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    let detected = tokio::time::timeout(Duration::from_secs(30), detected).await;
    detected.expect("Karpenter is detected");
}

async fn quota(plane: &ControlPlane) {
    let admin = plane.admin();
    admin.create_namespace("quota").await;
    let path = "/api/v1/namespaces/quota/resourcequotas";
    let hard = json!({"pods": "1"});
    let quota = json!({"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "few"}, "spec": {"hard": hard}});
    create_object(&admin, path, quota).await;
    let cluster = cluster(plane, "quota");
    let status = format!("{path}/few/status");
    let known = json!({"status": {"hard": hard}});
    admin.merge(&status, &known).await.expect("known");
    // The server's quota cache lags slightly. Once it has the quota, its usage is still unknown.
    let refused = loop {
        match create(&cluster, &pod("early")).await {
            Outcome::Done { .. } | Outcome::Exists(_) => {
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
            outcome => break outcome,
        }
    };
    assert_refused(&refused, Refusal::Quota, "status unknown for quota");
    let counted = json!({"status": {"used": {"pods": "0"}}});
    admin.merge(&status, &counted).await.expect("counted");
    let first = loop {
        match create(&cluster, &pod("a")).await {
            Outcome::Refused(Refusal::Quota(_)) => {
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
            outcome => break outcome,
        }
    };
    assert!(matches!(first, Outcome::Done { .. }), "{first:?}");
    assert_refused(
        &create(&cluster, &pod("b")).await,
        Refusal::Quota,
        "exceeded quota: few",
    );
}

async fn admission(plane: &ControlPlane) {
    let admin = plane.admin();
    for name in ["specify", "limits", "secure", "priority"] {
        admin.create_namespace(name).await;
    }
    let hard = json!({"limits.cpu": "8"});
    let quota = json!({
        "apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "cpu"}, "spec": {"hard": hard},
    });
    create_object(&admin, "/api/v1/namespaces/specify/resourcequotas", quota).await;
    let used = json!({"status": {"hard": hard, "used": {"limits.cpu": "0"}}});
    let path = "/api/v1/namespaces/specify/resourcequotas/cpu/status";
    admin.merge(path, &used).await.expect("counted");
    let unspecified = create(&cluster(plane, "specify"), &pod("a")).await;
    assert_refused(&unspecified, Refusal::Forbidden, "must specify limits.cpu");

    let range = json!({
        "apiVersion": "v1", "kind": "LimitRange", "metadata": {"name": "small"},
        "spec": {"limits": [{"type": "Container", "max": {"cpu": "1"}}]},
    });
    create_object(&admin, "/api/v1/namespaces/limits/limitranges", range).await;
    let mut large = pod("a");
    large["spec"]["containers"][0]["resources"] =
        json!({"requests": {"cpu": "2"}, "limits": {"cpu": "2"}});
    let refused = create(&cluster(plane, "limits"), &large).await;
    assert_refused(
        &refused,
        Refusal::Forbidden,
        "maximum cpu usage per Container",
    );

    let labels =
        json!({"metadata": {"labels": {"pod-security.kubernetes.io/enforce": "restricted"}}});
    let labelled = admin.merge("/api/v1/namespaces/secure", &labels).await;
    labelled.expect("labelled");
    let insecure = create(&cluster(plane, "secure"), &pod("a")).await;
    assert_refused(&insecure, Refusal::Forbidden, "violates PodSecurity");

    let mut important = pod("a");
    important["spec"]["priorityClassName"] = json!("no-such");
    let refused = create(&cluster(plane, "priority"), &important).await;
    assert_refused(
        &refused,
        denied(Denial::PriorityClassMissing),
        "no PriorityClass with name",
    );
}

/// An unreachable webhook is not treated as a failure of the server or of the pod.
async fn webhooks(plane: &ControlPlane) {
    let admin = plane.admin();
    admin.create_namespace("webhooks").await;
    let cluster = cluster(plane, "webhooks");
    let created = create(&cluster, &pod("before")).await;
    assert!(matches!(created, Outcome::Done { .. }), "{created:?}");
    let webhook = Webhook {
        name: "nobody.example.org",
        namespace: "webhooks",
        port: evenkeel_tests::free_port(),
        resource: "pods",
        operations: &["CREATE", "DELETE"],
        labels: &[],
    };
    let path = admin.add_webhook(webhook).await;
    let mut number = 0;
    let refused = loop {
        number += 1;
        match create(&cluster, &pod(&format!("a{number}"))).await {
            Outcome::Done { .. } => tokio::time::sleep(Duration::from_millis(50)).await,
            outcome => break outcome,
        }
    };
    let expected_text = "failed calling webhook \"nobody.example.org\"";
    assert_refused(&refused, denied(Denial::WebhookFailing), expected_text);
    let delete = Request::Delete {
        name: "before".into(),
        uid: None,
        revision: None,
    };
    let refused = cluster.submit(delete).await;
    assert_refused(&refused, denied(Denial::WebhookFailing), expected_text);
    let deleted = admin.delete(&path, &json!({})).await;
    deleted.expect("deleted");
}

/// Dry-runs the three forms of the short template in namespaces where `restricted` is enforced,
/// warned about, or neither.
async fn dry_run(plane: &ControlPlane) {
    let admin = plane.admin();
    let short = ShortTemplate {
        image: "registry.example/worker:1".to_owned(),
        ..ShortTemplate::default()
    };
    let context = PodContext {
        fleet: "demo".into(),
        group: "a".into(),
        owner: None,
        url: None,
        claim: None,
    };
    let executor = ExecutorId::new(1, 1);
    let ordinary = short.ordinary().expect("a valid template");
    let restricted_variant = ordinary.where_restricted().expect("a restricted variant");
    let restricted = short.restricted().expect("a valid template");
    for (name, mode) in [
        ("dry-enforced", "enforce"),
        ("dry-warned", "warn"),
        ("dry-free", ""),
    ] {
        admin.create_namespace(name).await;
        if !mode.is_empty() {
            let label = format!("pod-security.kubernetes.io/{mode}");
            let labels = json!({"metadata": {"labels": {label: "restricted"}}});
            let path = format!("/api/v1/namespaces/{name}");
            admin.merge(&path, &labels).await.expect("labelled");
        }
        let cluster = cluster(plane, name);
        let dry_run_result = async |template: &PodTemplate| {
            let result = cluster.dry_run(template.manifest(&context, executor)).await;
            let result = result.expect("a response");
            let refused = result.refused.map(|refused| refused.message);
            (refused, result.warnings)
        };
        for template in [&restricted_variant, &restricted] {
            assert_eq!(dry_run_result(template).await, (None, vec![]), "{name}");
        }
        let (refused, warnings) = dry_run_result(&ordinary).await;
        let count_restricted = |messages: &[String]| {
            messages
                .iter()
                .filter(|item| asks_for_restricted(item))
                .count()
        };
        let refusals: Vec<String> = refused.into_iter().collect();
        let expected = (usize::from(mode == "enforce"), usize::from(mode == "warn"));
        assert_eq!(
            (count_restricted(&refusals), count_restricted(&warnings)),
            expected,
            "{refusals:?} {warnings:?}"
        );
        assert_eq!((refusals.len(), warnings.len()), expected);
        let listing = cluster
            .list(ListParams::default(), Duration::MAX)
            .await
            .expect("a list");
        assert_eq!(listing.pods, [], "a dry run creates nothing");
    }
    let user = connect(plane.kubeconfig_for("nobody-much")).await;
    let result = user.dry_run(ordinary.manifest(&context, executor)).await;
    let refused = result
        .expect("a response")
        .refused
        .expect("a permission error");
    assert!(refused.message.contains("cannot create resource"));
}

async fn namespaces(plane: &ControlPlane) {
    let gone = Outcome::Refused(Refusal::NamespaceGone);
    assert_eq!(create(&cluster(plane, "no-such"), &pod("a")).await, gone);
    let admin = plane.admin();
    admin.create_namespace("ending").await;
    // Without a controller to finalize it, the namespace stays terminating.
    let deleted = admin.delete("/api/v1/namespaces/ending", &json!({})).await;
    deleted.expect("deleted");
    assert_eq!(create(&cluster(plane, "ending"), &pod("a")).await, gone);
    let lease = LeaseRequest::Create(LeaseSpec {
        holder: Some("somebody".to_owned()),
        transitions: 1,
        duration_s: 15,
        acquired: None,
        renewed: None,
        annotations: std::collections::BTreeMap::new(),
    });
    let lease = cluster(plane, "no-such").lease(lease).await;
    let missing = LeaseError::Failed(Failure::Server(404));
    assert_eq!(lease, Err(missing), "no lease can be created either");
    let listing = cluster(plane, "no-such")
        .list(ListParams::default(), Duration::MAX)
        .await;
    assert!(listing.expect("an empty list").pods.is_empty());
}

async fn connect(kubeconfig: PathBuf) -> KubeCluster {
    let options = KubeOptions {
        kubeconfig: Some(kubeconfig),
        ..KubeOptions::default()
    };
    let cluster = KubeCluster::connect(&options, "demo").await;
    cluster.expect("a configuration")
}

async fn permissions(plane: &ControlPlane) {
    let cluster = connect(plane.kubeconfig_for("nobody-much")).await;
    cluster
        .probe()
        .await
        .expect("the probe needs no permissions");
    assert_refused(
        &create(&cluster, &pod("a")).await,
        denied(Denial::Permission),
        "cannot create resource",
    );
    assert_eq!(
        cluster.list(ListParams::default(), Duration::MAX).await,
        Err(Failure::Forbidden.into())
    );
    let claim = Request::CreateClaim {
        name: "c".into(),
        manifest: json!({"metadata": {"name": "c"}}).to_string(),
    };
    assert_refused(
        &cluster.submit(claim).await,
        denied(Denial::Permission),
        r#"cannot create resource "persistentvolumeclaims""#,
    );
    let resize = Request::Resize {
        name: "a".into(),
        uid: "u".into(),
        container: "main".into(),
        request: 1,
        limit: 1,
    };
    assert_refused(
        &cluster.submit(resize).await,
        Refusal::Forbidden,
        r#"cannot patch resource "pods/resize""#,
    );
    // This is how an older server responds to a subresource that it does not have.
    let path = "/api/v1/namespaces/default/pods/a/no-such";
    let unknown = plane.admin().merge(path, &json!({})).await;
    let unknown = unknown.expect_err("the subresource does not exist");
    let expected_text = "the server could not find the requested resource";
    assert_eq!((unknown.code, &*unknown.message), (404, expected_text));
    let from = evenkeel::core::Revision::new(1).expect("not 0");
    let watch = cluster.watch(from).await.err();
    assert_eq!(watch, Some(WatchEnd::Failed(Failure::Forbidden.into())));
    let owner = Owner::Object {
        api_version: None,
        kind: "ConfigMap".into(),
        name: "c".into(),
    };
    let refused = cluster.resolve_owner(&owner).await;
    assert!(
        matches!(refused, Err(OwnerError::Forbidden { .. })),
        "{refused:?}"
    );
}

/// Checks that the version-based warnings match the server: which fields it rejects, and whether
/// its pods are labeled with their zone.
async fn version(plane: &ControlPlane) {
    let admin = plane.admin();
    admin.create_namespace("version").await;
    let cluster = cluster(plane, "version");
    let version = cluster.probe().await.expect("a version");
    let (mut config, group) = (evenkeel::defaults::config(), Group::from("a"));
    config.engine = EngineMode::None;
    let context = PodContext {
        fleet: "demo".into(),
        group: group.clone(),
        owner: None,
        url: None,
        claim: None,
    };
    let with_field = |field: &str, value: Value| {
        let mut pod = pod("a");
        pod["spec"][field] = value;
        let template = json!({"spec": pod["spec"]});
        let template = PodTemplate::from_value(template).expect("a valid template");
        let unsupported = missing_features(&version, &config, [(&group, &template)]);
        (template, unsupported)
    };
    for (field, value) in [
        ("workloadRef", json!({"name": "a", "podGroup": "b"})),
        ("schedulingGroup", json!({"podGroupName": "a"})),
        ("evictionResponders", json!([{"name": "example.org/a"}])),
    ] {
        let (template, unsupported) = with_field(field, value);
        let manifest = template.manifest(&context, ExecutorId::new(1, 1));
        let result = cluster.dry_run(manifest).await.expect("a response");
        let expected_text = format!("unknown field \"spec.{field}\"");
        let refused = result.refused.as_ref();
        let refused = refused.is_some_and(|item| item.message.contains(&expected_text));
        let warned = unsupported
            .iter()
            .any(|item| item.contains(&format!("`spec.{field}`")));
        assert_eq!(refused, warned, "{version}: {result:?} {unsupported:?}");
    }

    let spread = json!([{"maxSkew": 1, "topologyKey": "topology.kubernetes.io/zone", "whenUnsatisfiable": "ScheduleAnyway"}]);
    let (_, unsupported) = with_field("topologySpreadConstraints", spread);
    admin.create_node("of-a-zone", json!({})).await;
    let zone = json!({"metadata": {"labels": {"topology.kubernetes.io/zone": "west"}}});
    let labelled = admin.merge("/api/v1/nodes/of-a-zone", &zone).await;
    labelled.expect("labelled");
    // The server's node cache lags slightly.
    for number in 0..20 {
        let (mut pod, name) = (pod("a"), format!("a{number}"));
        pod["metadata"] = json!({"name": name, "labels": {"evenkeel.dev/fleet": "demo"}});
        let created = create(&cluster, &pod).await;
        assert!(matches!(created, Outcome::Done { .. }), "{created:?}");
        let bound = admin.bind("version", &name, "of-a-zone").await;
        bound.expect("bound");
        cluster
            .list(ListParams::default(), Duration::MAX)
            .await
            .expect("a list");
        if cluster.zone_of("of-a-zone").is_some() {
            break;
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    let warned = unsupported.iter().any(|item| item.contains("zone"));
    let zone = cluster.zone_of("of-a-zone");
    assert_eq!(zone.as_deref(), (!warned).then_some("west"), "{version}");
}

async fn too_large(plane: &ControlPlane) {
    let mut large = pod("a");
    large["metadata"]["annotations"] = json!({"much": "x".repeat(4 << 20)});
    let refused = create(&cluster(plane, "default"), &large).await;
    assert_refused(&refused, Refusal::Invalid, "too large");
}

async fn credential_reload(plane: &ControlPlane) {
    let good = std::fs::read_to_string(plane.kubeconfig()).expect("a kubeconfig");
    let path = plane.kubeconfig().with_file_name("kubeconfig-expired");
    let bad = good.replace(r#""token":"admin""#, r#""token":"expired""#);
    assert_ne!(good, bad);
    std::fs::write(&path, bad).expect("written");
    let cluster = connect(path.clone()).await;
    let error = cluster.probe().await.expect_err("the token is rejected");
    assert!(
        matches!(error, ConnectError::Unauthorized { .. }),
        "{error}"
    );
    let refused = Outcome::Refused(Refusal::Unauthorized);
    assert_eq!(create(&cluster, &pod("anew")).await, refused);
    assert_eq!(
        cluster.list(ListParams::default(), Duration::MAX).await,
        Err(Failure::Unauthorized.into())
    );
    // The user logs in again, and the driver is not restarted.
    std::fs::write(&path, good).expect("written");
    let done = create(&cluster, &pod("anew")).await;
    assert!(matches!(done, Outcome::Done { .. }), "{done:?}");
}

async fn probe(plane: &ControlPlane) {
    let version = connect(plane.kubeconfig()).await.probe().await;
    assert!(version.expect("a version").starts_with("v1."));

    let good = std::fs::read_to_string(plane.kubeconfig()).expect("a kubeconfig");
    let mut config: Value = serde_json::from_str(&good).expect("JSON");
    let path = plane.kubeconfig().with_file_name("kubeconfig-elsewhere");
    let probe_error = async |config: &Value| {
        std::fs::write(&path, config.to_string()).expect("written");
        connect(path.clone())
            .await
            .probe()
            .await
            .expect_err("the probe fails")
    };
    // A CA that did not sign the server's certificate.
    let cluster = &mut config["clusters"][0]["cluster"];
    let own = cluster["certificate-authority"].take();
    let other = rcgen::generate_simple_self_signed(["other".to_owned()]).expect("a certificate");
    let pem = plane.kubeconfig().with_file_name("other.crt");
    std::fs::write(&pem, other.cert.pem()).expect("written");
    cluster["certificate-authority"] = json!(pem);
    let error = probe_error(&config).await.to_string();
    assert!(error.contains("certificate"), "{error}");
    // Nothing listens on this port.
    let cluster = &mut config["clusters"][0]["cluster"];
    cluster["certificate-authority"] = own;
    cluster["server"] = json!("https://127.0.0.1:1");
    let error = probe_error(&config).await;
    assert!(matches!(error, ConnectError::Unreachable { .. }), "{error}");
    assert!(error.to_string().contains("https://127.0.0.1:1"), "{error}");
}

/// Runs the table of kubeconfigs through both the real kubectl and the adapter, and compares the
/// namespace and user that the server sees.
async fn kubeconfigs(plane: &ControlPlane) {
    if should_skip_without_kubectl("kubeconfigs") {
        return;
    }
    let kubectl = assets()
        .expect("the control plane binaries")
        .join("kubectl");
    let home = tempfile::tempdir().expect("a temporary directory");
    let authority = std::fs::read_to_string(plane.kubeconfig().with_file_name("ca.crt"));
    let server = format!("https://127.0.0.1:{}", plane.port());
    let substitutions = cases::Placeholders {
        server: &server,
        token: "admin",
        other_token: "secret-of-nobody-much",
        authority: &authority.expect("the authority"),
    };
    let table = cases::table().cases;
    let mut dirs = Vec::new();
    for (number, case) in table.iter().enumerate() {
        let dir = tempfile::tempdir().expect("a temporary directory");
        let list = case.write(dir.path(), &substitutions);
        let kubectl_run = Command::new(&kubectl)
            .args(["get", "pods", "--request-timeout=20s", "-l"])
            .arg(format!("case=n{number}n"))
            .env("KUBECONFIG", &list)
            // kubectl writes its discovery cache under HOME. If a file names no server, kubectl
            // uses KUBERNETES_MASTER, where nothing listens.
            .env("HOME", home.path())
            .env("KUBERNETES_MASTER", "http://127.0.0.1:1")
            .stdin(Stdio::null())
            .kill_on_drop(true)
            .output();
        let ended = tokio::time::timeout(Duration::from_secs(60), kubectl_run).await;
        ended.expect("kubectl exits in time").expect("kubectl runs");
        // A list of files can only be given through the environment.
        if case.list.is_none() {
            let options = KubeOptions {
                kubeconfig: Some(list.into()),
                ..KubeOptions::default()
            };
            if let Ok(cluster) = KubeCluster::connect(&options, &format!("n{number}n")).await {
                let _ = cluster.list(ListParams::default(), Duration::MAX).await;
            }
        }
        dirs.push(dir);
    }
    // Requests are logged after their response, so all earlier ones are logged once this one is.
    let last = plane.admin().get("/api/v1/namespaces/last/pods").await;
    last.expect("a list");
    wait_until(
        "the audit log is complete",
        Duration::from_secs(60),
        async || plane.audit().iter().any(|item| item.namespace() == "last"),
    )
    .await;
    let audit = plane.audit();
    let mut mismatches = Vec::new();
    for (number, case) in table.iter().enumerate() {
        let observed = |by_kubectl: bool| {
            let of_case = |uri: &str| uri.contains(&format!("n{number}n"));
            let mut events = audit.iter().filter(|item| of_case(&item.request_uri));
            let event = events.find(|item| item.user_agent.starts_with("kubectl") == by_kubectl);
            match event.map(|event| (event.namespace(), event.user())) {
                Some((namespace, "admin")) => namespace.to_owned(),
                Some((namespace, "nobody-much")) => format!("{namespace} as other"),
                _ => "no".to_owned(),
            }
        };
        let mut compare = |client: &str, actual: String, expected: &str| {
            // The server does not accept plain HTTP.
            if actual != expected.replace("http", "no") {
                mismatches.push(format!("{}: {client}: {actual}, not {expected}", case.case));
            }
        };
        compare("kubectl", observed(true), &case.kubectl);
        if case.list.is_none() {
            compare("evenkeel", observed(false), case.evenkeel());
        }
    }
    assert!(mismatches.is_empty(), "{}", mismatches.join("\n"));
}

/// Checks the table of proxy settings against kubectl's own proxy selection. No request is sent.
async fn proxies() {
    let program = assets()
        .expect("the control plane binaries")
        .join("control-plane");
    if !program.exists() {
        return evenkeel_tests::skip("the control plane was not built by build.sh");
    }
    for case in cases::table().proxies {
        let mut command = Command::new(&program);
        command.args(["proxy-of", &case["to"]]).env_clear();
        let variables = case
            .iter()
            .filter(|(name, _)| !["to", "of"].contains(&&***name));
        let output = command
            .envs(variables)
            .output()
            .await
            .expect("the program runs");
        if !output.status.success() {
            return evenkeel_tests::skip(
                "the control plane was built without the proxy-of command",
            );
        }
        let proxy = String::from_utf8_lossy(&output.stdout).trim().to_owned();
        assert_eq!(proxy, case["of"], "{case:?}");
    }
}

async fn owners(plane: &ControlPlane) {
    let admin = plane.admin();
    let object =
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "the-owner"}});
    let created = create_object(&admin, "/api/v1/namespaces/default/configmaps", object).await;
    let cluster = cluster(plane, "default");
    let owner = |api_version: Option<&str>, kind: &str, name: &str| Owner::Object {
        api_version: api_version.map(str::to_owned),
        kind: kind.into(),
        name: name.into(),
    };
    let resolve = async |owner: Owner| cluster.resolve_owner(&owner).await;

    let found = resolve(owner(None, "ConfigMap", "the-owner")).await;
    let found = found.expect("found").expect("an owner");
    assert_eq!(
        Some(found.uid.as_str()),
        created["metadata"]["uid"].as_str()
    );
    assert_eq!((&*found.api_version, &*found.kind), ("v1", "ConfigMap"));
    assert_eq!(resolve(Owner::None).await, Ok(None));
    let missing = resolve(owner(None, "Job", "no-such")).await;
    assert!(
        matches!(missing, Err(OwnerError::Missing { .. })),
        "{missing:?}"
    );
    let unknown = resolve(owner(None, "Widget", "w")).await;
    assert!(
        matches!(unknown, Err(OwnerError::UnknownKind { .. })),
        "{unknown:?}"
    );
    for version in ["example.org/v1", "apps/v1"] {
        let none = resolve(owner(Some(version), "Widget", "w")).await;
        assert!(
            matches!(none, Err(OwnerError::NoSuchKind { .. })),
            "{none:?}"
        );
    }
    // Nodes are not namespaced.
    let outside = resolve(owner(Some("v1"), "Node", "n")).await;
    assert!(
        matches!(outside, Err(OwnerError::NoSuchKind { .. })),
        "{outside:?}"
    );
    // A kind that must be resolved through API discovery.
    let set = json!({
        "apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "each"},
        "spec": {"selector": {"matchLabels": {"a": "b"}}, "template": {
            "metadata": {"labels": {"a": "b"}}, "spec": {"containers": [{"name": "c", "image": "i"}]},
        }},
    });
    create_object(&admin, "/apis/apps/v1/namespaces/default/daemonsets", set).await;
    let found = resolve(owner(Some("apps/v1"), "DaemonSet", "each")).await;
    assert_eq!(
        found.expect("found").expect("an owner").api_version,
        "apps/v1"
    );
    let outside = resolve(Owner::Driver).await;
    assert_eq!(outside, Err(OwnerError::NotInPod));
}

/// Requests name the program, and large lists arrive compressed and complete.
async fn headers(plane: &ControlPlane) {
    const PODS: usize = 20;
    const PADDING: usize = 20_000;
    let admin = plane.admin();
    admin.create_namespace("headers").await;
    let options = KubeOptions {
        kubeconfig: Some(plane.kubeconfig()),
        namespace: Some("headers".into()),
        ..KubeOptions::default()
    };
    let cluster = KubeCluster::connect(&options, "demo").await;
    let cluster = cluster.expect("a client");
    for number in 1..=PODS {
        let mut pod = pod(&format!("demo-exec-1-{number}"));
        pod["metadata"]["labels"] = json!({"evenkeel.dev/fleet": "demo"});
        pod["metadata"]["annotations"] = json!({"padding": "x".repeat(PADDING)});
        let outcome = create(&cluster, &pod).await;
        let has_identity = matches!(
            outcome,
            Outcome::Done {
                uid: Some(_),
                revision: Some(_)
            }
        );
        assert!(has_identity, "{outcome:?}");
    }
    let listed_bytes = async || -> f64 {
        let metrics = admin.text("/metrics").await.expect("the server's metrics");
        let sizes = metrics.lines().filter(|line| {
            line.starts_with("apiserver_response_sizes_sum")
                && line.contains(r#"resource="pods",scope="namespace""#)
                && line.contains(r#"verb="LIST""#)
        });
        sizes
            .filter_map(|line| line.rsplit(' ').next()?.parse::<f64>().ok())
            .sum()
    };
    let before = listed_bytes().await;
    let list = cluster
        .list(ListParams::default(), Duration::MAX)
        .await
        .expect("a list");
    assert_eq!(list.pods.len(), PODS);
    // The server records the size after it has sent the response.
    wait_until("the list is counted", Duration::from_secs(30), async || {
        listed_bytes().await > before
    })
    .await;
    let sent = listed_bytes().await - before;
    assert!(sent < (PODS * PADDING / 10) as f64, "{sent} bytes");

    let agent = concat!("evenkeel/", env!("CARGO_PKG_VERSION"));
    let audit = plane.audit();
    let requests = audit.iter().filter(|event| event.namespace() == "headers");
    assert!(requests.filter(|event| event.user_agent == agent).count() >= PODS);
}

async fn counts(plane: &ControlPlane) {
    plane.admin().create_namespace("counts").await;
    let cluster = cluster(plane, "counts");
    create(&cluster, &pod("a")).await;
    create(&cluster, &pod("a")).await;
    create(&cluster, &pod("No_Name")).await;
    cluster
        .list(ListParams::default(), Duration::MAX)
        .await
        .expect("a list");
    let name = "a".into();
    let (uid, revision) = (None, None);
    let request = Request::Delete {
        name,
        uid,
        revision,
    };
    cluster.submit(request).await;
    let audit: Vec<_> = plane
        .audit()
        .into_iter()
        .filter(|event| event.namespace() == "counts" && event.stage == "ResponseComplete")
        .collect();
    let codes: Vec<_> = audit
        .iter()
        .map(|event| (event.verb.as_str(), event.code()))
        .collect();
    let expected = [
        ("create", 201),
        ("create", 409),
        ("get", 200),
        ("create", 422),
        ("list", 200),
        ("delete", 200),
    ];
    assert_eq!(codes, expected);
    for (verb, sent) in cluster.calls() {
        let seen = codes.iter().filter(|(seen, _)| *seen == verb).count();
        assert_eq!(sent, seen as u64, "{verb}");
    }
    assert!(audit.iter().all(|event| event.requested <= event.responded));
}

async fn service_accounts() {
    let plane = ControlPlane::builder().service_accounts(true).start().await;
    let gone = Outcome::Refused(Refusal::NamespaceGone);
    assert_eq!(create(&cluster(&plane, "default"), &pod("a")).await, gone);
}
