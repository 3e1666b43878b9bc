"""Installs and upgrades the chart with each tool, also from version 0.3.0 and under admission policies.

These tests start no operator, so a control plane without nodes suffices.
"""

import json
import uuid

import pytest
import yaml

from cluster import CHART, ROOT, apply, get, manifest, sh, until
from test_released import COMMIT

TOOLS = {
    "helm": "helm upgrade --install evenkeel {}",
    "client-side": "helm template evenkeel {} | kubectl apply -f -",
    "server-side": "helm template evenkeel {} | kubectl apply --server-side -f -",
}
AKS_EXEMPTION = {"key": "kubernetes.azure.com/managedby", "operator": "NotIn", "values": ["aks"]}


@pytest.fixture(scope="module")
def operator():
    """Overrides the fixture that installs an operator."""


@pytest.fixture
def delete_fleets():
    """Overrides the fixture that needs the Fleet resource."""


@pytest.fixture
def namespace():
    name = f"chart-{uuid.uuid4().hex[:8]}"
    sh(f"kubectl create namespace {name}; kubectl label namespace {name} pod-security.kubernetes.io/enforce=restricted")
    yield name
    sh(f"""helm template evenkeel {arguments(name)} | kubectl delete --ignore-not-found -f -
        kubectl delete --ignore-not-found validatingadmissionpolicy,validatingadmissionpolicybinding {name}
        kubectl delete namespace {name} --wait=false""")


def arguments(namespace, chart=CHART, tag=1):
    return f"{chart} -n {namespace} --set clusterResources=false,replicas=0,image=registry.example/evenkeel:{tag}"


def render(options):
    return [it for it in yaml.safe_load_all(sh(f"helm template evenkeel {options}")) if it]


def edit_webhooks(configuration, manager, fields):
    patch = {"webhooks": [{"name": it["name"]} | fields for it in get(configuration)["webhooks"]]}
    sh(f"kubectl patch {configuration} --field-manager={manager} --patch-file=/dev/stdin", json.dumps(patch))


@pytest.mark.parametrize("tool", TOOLS)
@pytest.mark.parametrize("first", ["released", "current"])
def test_upgrade_keeps_the_edits_of_the_operator_and_survives_those_of_the_platform(tool, first, namespace, tmp_path):
    sh(f"git -C {ROOT} archive {COMMIT}:adapters/helm | tar -x -C {tmp_path}")
    sh(TOOLS[tool].format(arguments(namespace, tmp_path if first == "released" else CHART)))
    configuration = f"validatingwebhookconfiguration evenkeel-operator-{namespace}"
    client = {"caBundle": "Y2E=", "service": {"path": "/secret"}}
    edit_webhooks(
        configuration, "evenkeel", {"clientConfig": client, "matchConditions": [{"name": "fleets", "expression": "true"}]}
    )

    for tag in [2, 3]:
        # This platform ignores the annotation that exempts the configuration on AKS.
        edit_webhooks(configuration, "admissionsenforcer", {"namespaceSelector": {"matchExpressions": [AKS_EXEMPTION]}})
        sh(TOOLS[tool].format(arguments(namespace, tag=tag)))
        (webhook,) = get(configuration)["webhooks"]
        assert (webhook["clientConfig"]["caBundle"], webhook["clientConfig"]["service"]["path"]) == ("Y2E=", "/secret")
        assert {it["name"] for it in webhook["matchConditions"]} == {"worker", "namespace", "fleets"}
        pod = get(f"deployment evenkeel-operator -n {namespace}")["spec"]["template"]["spec"]
        assert pod["containers"][0]["image"].endswith(f":{tag}")
        assert "runAsUser" not in pod["securityContext"]


def test_webhook_without_an_operator_blocks_evictions_only_in_its_namespace(namespace):
    def evict(where):
        eviction = json.dumps(manifest("policy/v1", "Eviction", "a-exec-0-0"))
        return sh(f"kubectl create --raw /api/v1/namespaces/{where}/pods/a-exec-0-0/eviction -f - 2>&1 || true", eviction)

    sh(TOOLS["helm"].format(arguments(namespace)))
    until("the webhook is called", lambda: "failed calling webhook" in evict(namespace), timeout=30)
    assert "NotFound" in evict("kube-public")


def test_values_satisfy_policies_on_images_labels_probes_and_limits(namespace):
    containers = "(object.kind == 'Pod' ? object.spec : object.spec.template.spec).containers"
    rules = [
        "c.image.startsWith('registry.example/') && c.imagePullPolicy == 'Always'",
        "has(c.livenessProbe) && has(c.readinessProbe)",
        "has(c.resources.limits.cpu) && has(c.resources.limits.memory)",
    ]
    checks = ["has(object.metadata.labels.team)"]
    checks += [f"!(object.kind in ['Pod', 'Deployment', 'Job']) || {containers}.all(c, {rule})" for rule in rules]
    kinds = ["pods", "deployments", "jobs", "services", "poddisruptionbudgets", "roles", "rolebindings"]
    scope = {
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": namespace}},
        "resourceRules": [{"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["CREATE"], "resources": kinds}],
    }
    version = "admissionregistration.k8s.io/v1"
    policy = {"matchConstraints": scope, "validations": [{"expression": it} for it in checks]}
    apply(
        manifest(version, "ValidatingAdmissionPolicy", namespace, spec=policy),
        manifest(
            version, "ValidatingAdmissionPolicyBinding", namespace, spec={"policyName": namespace, "validationActions": ["Deny"]}
        ),
    )
    dry_run = f"helm template evenkeel {arguments(namespace)} | kubectl apply --dry-run=server -f - 2>&1 || true"
    until("the policy denies the defaults", lambda: "denied request" in sh(dry_run), timeout=30)

    sh(TOOLS["helm"].format(f"{arguments(namespace)} --set commonLabels.team=a,imagePullPolicy=Always,resources.limits.cpu=1"))
    template = get(f"deployment evenkeel-operator -n {namespace}")["spec"]["template"]
    template["metadata"]["name"] = "operator"
    sh(f"kubectl create -n {namespace} --dry-run=server -f -", json.dumps({"apiVersion": "v1", "kind": "Pod"} | template))


def test_common_labels_reach_every_object_and_only_a_value_sets_the_user():
    options = f"{CHART} --set image=a:1,networkPolicy.enabled=true,workloadRef=true,commonLabels.team=a"
    objects = render(options)
    assert {it["metadata"]["labels"]["team"] for it in objects} == {"a"}
    assert "runAsUser" not in json.dumps([it for it in objects if it["kind"] != "CustomResourceDefinition"])
    (deployment,) = [it for it in render(f"{options},podSecurityContext.runAsUser=1000680000") if it["kind"] == "Deployment"]
    context = deployment["spec"]["template"]["spec"]["securityContext"]
    assert context == {"runAsUser": 1000680000, "runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}}
