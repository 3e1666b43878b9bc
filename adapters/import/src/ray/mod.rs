//! Imports the worker groups of KubeRay's objects. The head is not imported.

mod pod;
mod start;

use super::{
    input::{Field, to_text},
    pods::Object,
    template,
    workloads::unless_suspended,
};

/// The fields of a RayJob that concern the job and not its workers.
const JOB_FIELDS: &str = "entrypoint entrypointNumCpus entrypointNumGpus entrypointResources \
    runtimeEnvYAML jobId metadata submissionMode submitterPodTemplate submitterConfig \
    clusterSelector backoffLimit activeDeadlineSeconds preRunningDeadlineSeconds \
    shutdownAfterJobFinishes ttlSecondsAfterFinished deletionStrategy managedBy";

/// The fields of a RayService that concern the service and not its workers.
const SERVICE_FIELDS: &str = "serveConfigV2 serveService excludeHeadPodFromServeSvc \
    upgradeStrategy rayClusterDeletionDelaySeconds serviceUnhealthySecondThreshold \
    deploymentUnhealthySecondThreshold managedBy";

/// KubeRay's default `maxReplicas` is `i32::MAX`, so values this large mean that there is no limit.
const UNLIMITED: u64 = 1 << 30;

/// What the pods of all worker groups need to know about their cluster.
struct Cluster<'a> {
    /// The name of the RayCluster. A RayService has none until it runs.
    name: Option<String>,
    /// The DNS name of the head's Service.
    head: String,
    port: String,
    version: &'a str,
    is_service: bool,
    is_fault_tolerant: bool,
    /// Whether containers keep their own command instead of running `ray start`.
    keeps_command: bool,
    auth: Option<Auth>,
}

/// The source of the token that workers authenticate with.
enum Auth {
    Secret(String),
    ServiceAccount,
}

/// Imports a RayCluster, a RayJob or a RayService.
///
/// # Errors
/// Fails if the address of the head is unknown, as for a RayJob that has not started.
pub fn import(root: &Field<'_>) -> Result<Object, String> {
    let mut object = Object::new(root);
    let (outer, status) = (root.get("spec"), &root.peek()["status"]);
    let (spec, name) = match object.kind.as_str() {
        "RayCronJob" => {
            return Err(
                "a RayCronJob creates a new cluster for each run; import a running \
                RayJob, e.g. kubectl get rayjob NAME -o yaml | evenkeel import -"
                    .to_owned(),
            );
        }
        "RayJob" => {
            outer.unneeded_keys(JOB_FIELDS, "the operator still runs the job");
            let name = status["rayClusterName"].as_str();
            (outer.get("rayClusterSpec"), name)
        }
        "RayService" => {
            outer.unneeded_keys(SERVICE_FIELDS, "the operator still runs the service");
            let name = status["activeServiceStatus"]["rayClusterName"].as_str();
            (outer.get("rayClusterConfig"), name)
        }
        _ => (outer.clone(), Some(object.name.as_str())),
    };
    let cluster = read_cluster(root, &spec, &object, name)?;
    for group in spec.get("workerGroupSpecs").items() {
        let name = group.get("groupName").str().unwrap_or("workers");
        let mut template = template::read(&group.get("template"));
        pod::complete(&mut template, &group, name, &cluster);
        let number = |key: &str, default: u64| group.get(key).u64().unwrap_or(default);
        let (max, hosts) = (number("maxReplicas", u64::MAX), number("numOfHosts", 1));
        let replicas = number("replicas", 0).max(number("minReplicas", 0));
        let target = replicas.min(max).saturating_mul(hosts);
        let levels = [&outer, &spec, &group].into_iter();
        let target = levels.fold(target, |target, spec| unless_suspended(spec, target));
        group.get("replicas").report_invalid_count(target);
        let reason = "only Ray's autoscaler uses it";
        group.unneeded_keys("idleTimeoutSeconds priority scaleStrategy", reason);
        let added = object.add_group(name, target, template);
        let max = max.saturating_mul(hosts);
        if max < UNLIMITED {
            added.set("maximum", max, "maxReplicas");
        }
    }
    report_operator_features(&spec);
    Ok(object)
}

fn read_cluster<'a>(
    root: &Field<'a>,
    spec: &Field<'a>,
    object: &Object,
    name: Option<&str>,
) -> Result<Cluster<'a>, String> {
    let head = &spec.peek()["headGroupSpec"];
    let is_service = object.kind == "RayService";
    let service = match (head["headService"]["metadata"]["name"].as_str(), name) {
        // A RayService has its own Service, which points to the active cluster.
        _ if is_service => format!("{}-head-svc", object.name),
        (Some(service), _) => service.to_owned(),
        (None, Some(name)) => format!("{name}-head-svc"),
        (None, None) => {
            return Err(format!(
                "the cluster of a RayJob has no name until the job starts; import a running job, \
                 e.g. kubectl get rayjob {} -o yaml | evenkeel import -",
                object.name
            ));
        }
    };
    if name.is_none() {
        let (kind, name) = (object.kind.to_lowercase(), &object.name);
        root.report_item(
            "label ray.io/cluster",
            &format!(
                "Services select workers by it, but the cluster has no name until it runs; import \
                 the output of kubectl get {kind} {name} -o yaml"
            ),
        );
    }
    let is_annotated = |key: &str| {
        let value = root.at("metadata.annotations").get(key).text();
        value.is_some_and(|value| value.eq_ignore_ascii_case("true"))
    };
    let has_fault_tolerance = spec.get("gcsFaultToleranceOptions").is_present();
    spec.unneeded_keys(
        "headGroupSpec headServiceAnnotations gcsFaultToleranceOptions upgradeStrategy managedBy",
        "the operator still runs the head",
    );
    Ok(Cluster {
        name: name.map(str::to_owned),
        head: object.service_host(&service),
        port: to_text(&head["rayStartParams"]["port"]).unwrap_or_else(|| "6379".to_owned()),
        version: spec.get("rayVersion").str().unwrap_or_default(),
        is_service,
        is_fault_tolerant: is_annotated("ray.io/ft-enabled") || has_fault_tolerance,
        keeps_command: is_annotated(pod::KEEP_COMMAND),
        auth: read_auth(&spec.get("authOptions"), name),
    })
}

fn read_auth(options: &Field<'_>, cluster: Option<&str>) -> Option<Auth> {
    let (mode, secret) = (options.get("mode"), options.get("secretName"));
    let uses_service_account = options.get("enableK8sTokenAuth").bool() == Some(true);
    let secret_name = secret.str().or(cluster);
    match (mode.str(), secret_name) {
        (None | Some("disabled"), _) => {}
        (Some("token"), _) if uses_service_account => return Some(Auth::ServiceAccount),
        (Some("token"), Some(name)) => return Some(Auth::Secret(name.to_owned())),
        (Some("token"), None) => {
            options.report("the token's Secret is named after the cluster, which has no name yet");
        }
        (Some(_), _) => mode.unsupported("expected token or disabled"),
    }
    None
}

/// Reports the features that only work for pods that the operator creates.
fn report_operator_features(spec: &Field<'_>) {
    let autoscaling = spec.get("enableInTreeAutoscaling");
    if autoscaling.bool() == Some(true) {
        autoscaling.unsupported(
            "Ray's autoscaler only works with the Ray operator; set targets in the fleet file or \
             through the control API",
        );
    }
    spec.unneeded_keys("autoscalerOptions", "only Ray's autoscaler uses it");
    if spec.at("tlsOptions.enabled").bool() == Some(true) {
        spec.get("tlsOptions").unsupported(
            "the operator issues the certificates for its own pods; mount a certificate and set \
             RAY_USE_TLS and the RAY_TLS_… variables in the pod template",
        );
    }
    spec.get("networkPolicy").unsupported(
        "the operator's policies are written for its own pods; check that they admit the fleet's",
    );
    spec.get("historyServerOptions")
        .unsupported("add the collector container to the pod template");
}
