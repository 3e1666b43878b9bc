package org.apache.spark.scheduler.cluster.evenkeel.allocator.pods;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.spark.SecurityManager;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkException;
import org.apache.spark.deploy.k8s.KubernetesConf;
import org.apache.spark.deploy.k8s.KubernetesExecutorSpec;
import org.apache.spark.resource.ResourceProfile;
import org.apache.spark.scheduler.cluster.evenkeel.common.Fleet;
import org.apache.spark.scheduler.cluster.evenkeel.internals.PodResources;
import org.apache.spark.scheduler.cluster.k8s.KubernetesExecutorBuilder;
import scala.Option;

/**
 * The pod and the claims that Spark's feature steps build for a resource profile, with a placeholder instead of the
 * executor id.
 */
public final class PodTemplate {
  /** Evenkeel replaces this text with each executor's number. It is an integer, because feature steps may parse it. */
  static final String PLACEHOLDER = "2147480001";
  static final String FEATURE_STEPS = "spark.kubernetes.executor.pod.featureSteps";
  static final String TEMPLATE_FILE = "spark.kubernetes.executor.podTemplateFile";
  private static final int MAX_HOSTNAME_LENGTH = 63;

  /** Thrown if one template cannot describe the pods that Spark builds. Unlike other errors, a retry does not help. */
  static final class Unsupported extends SparkException {
    private static final long serialVersionUID = 1;

    Unsupported(String message) {
      super(message);
    }
  }

  /** Runs Spark's feature steps. */
  public static final class Builder {
    private final SparkConf conf;
    private final SecurityManager security;
    private final KubernetesExecutorBuilder steps;
    private final KubernetesClient client;
    private final Option<Pod> driverPod;
    /** False once the cluster has rejected the hook for lossless decommissioning. */
    volatile boolean addsHook = true;

    public Builder(SparkConf conf, SecurityManager security, KubernetesExecutorBuilder steps, KubernetesClient client, Option<Pod> driverPod) {
      this.conf = conf;
      this.security = security;
      this.steps = steps;
      this.client = client;
      this.driverPod = driverPod;
    }

    Map<String, String> driverLabels() {
      Map<String, String> labels = driverPod.isEmpty() ? null : driverPod.get().getMetadata().getLabels();
      return labels == null ? Map.of() : labels;
    }

    /** Throws, naming the responsible setting, if one template cannot describe all pods of the profile. */
    PodTemplate build(ResourceProfile profile) throws SparkException, IOException {
      PodTemplate template = rebuild(profile);
      if (!conf.get(FEATURE_STEPS, "").isBlank()) {
        for (String id : List.of("1", "2")) {
          if (!template.comparableText().replace(PLACEHOLDER, id).equals(build(profile, id).comparableText())) {
            throw new Unsupported(FEATURE_STEPS + " builds pods that differ in more than the executor id");
          }
        }
      }
      return template;
    }

    /** Like {@link #build}, for a profile that has passed it. Runs the feature steps only once. */
    PodTemplate rebuild(ResourceProfile profile) throws SparkException, IOException {
      PodTemplate template = build(profile, PLACEHOLDER);
      if (!template.name().endsWith(PLACEHOLDER) || template.namePrefix().contains(PLACEHOLDER)) {
        throw new Unsupported(FEATURE_STEPS + " builds pod names that don't end with the executor id");
      }
      if (template.pod.path("metadata").path("ownerReferences").size() > (driverPod.isDefined() ? 1 : 0)) {
        throw new Unsupported(TEMPLATE_FILE + " or a feature step adds ownerReferences");
      }
      if (template.claims.size() > 1) {
        throw new Unsupported("spark.kubernetes.executor.volumes.persistentVolumeClaim.* creates more than one claim per executor");
      }
      return template;
    }

    private PodTemplate build(ResourceProfile profile, String id) throws SparkException, IOException {
      SparkConf settings = DecommissionSetup.forFeatureSteps(conf);
      KubernetesExecutorSpec spec = steps.buildFromFeatures(
          KubernetesConf.createExecutorConf(settings, id, conf.get("spark.app.id"), driverPod, profile.id()), security, client, profile);
      ObjectNode pod = toJson(spec.pod().pod());
      ObjectNode container = toJson(spec.pod().container());
      pod.withObject("/spec").withArray("containers").add(container);
      ObjectNode sparksPod = pod.deepCopy();
      if (addsHook) {
        DecommissionSetup.configurePod(conf, pod, container);
      }
      ArrayNode claims = Fleet.JSON.createArrayNode();
      for (Object resource : PodResources.of(spec)) {
        ObjectNode json = toJson(resource);
        // Spark's allocator ignores all other kinds, too.
        if (json.path("kind").asText().equals("PersistentVolumeClaim")) {
          claims.add(json);
        }
      }
      return new PodTemplate(pod, sparksPod, claims);
    }

    private ObjectNode toJson(Object model) throws IOException {
      return (ObjectNode) Fleet.JSON.readTree(client.getKubernetesSerialization().asJson(model));
    }
  }

  private final ObjectNode pod;
  private final ObjectNode sparksPod;
  private final ArrayNode claims;

  private PodTemplate(ObjectNode pod, ObjectNode sparksPod, ArrayNode claims) {
    this.sparksPod = sparksPod;
    this.pod = pod;
    this.claims = claims;
    // Spark shortens a long name to get the hostname. Evenkeel does the same, but after it has inserted the id.
    String hostname = pod.path("spec").path("hostname").asText();
    if (name().length() > MAX_HOSTNAME_LENGTH && !hostname.isEmpty() && name().endsWith(hostname)) {
      pod.withObject("/spec").put("hostname", name());
    }
  }

  /** Returns a copy of the pod without the changes for lossless decommissioning. */
  ObjectNode sparksPod() {
    return sparksPod.deepCopy();
  }

  private String name() {
    return pod.path("metadata").path("name").asText();
  }

  /** Returns the text that precedes the executor id in the pod's name. */
  String namePrefix() {
    return name().substring(0, name().length() - PLACEHOLDER.length());
  }

  /** Returns whether both templates describe the same pod and claims. */
  boolean isEquivalentTo(PodTemplate other) {
    return comparableText().equals(other.comparableText());
  }

  /** Returns Spark's container, which follows the sidecars, or a missing node. */
  public static JsonNode sparkContainer(JsonNode podSpec) {
    return podSpec.path("containers").path(podSpec.path("containers").size() - 1);
  }

  /** Returns the PodTemplateSpec. */
  ObjectNode toJson() {
    ObjectNode template = pod.deepCopy().retain("metadata", "spec");
    template.withObject("/metadata").retain("labels", "annotations", "finalizers");
    template.withObject("/metadata/annotations").set("evenkeel.dev/main-container", sparkContainer(pod.path("spec")).get("name"));
    return template;
  }

  /** Returns the {@code claims} of the fleet file's group, without the reuse policy, or null if Spark creates no claim. */
  ObjectNode claims() {
    JsonNode claim = claims.path(0);
    for (JsonNode volume : pod.path("spec").path("volumes")) {
      if (claim.isObject() && volume.path("persistentVolumeClaim").path("claimName").equals(claim.path("metadata").path("name"))) {
        JsonNode spec = claim.path("spec");
        ObjectNode json = ((ObjectNode) claim.path("metadata")).deepCopy().retain("labels", "annotations")
            .put("volume", volume.path("name").asText())
            .put("size", spec.path("resources").path("requests").path("storage").asText())
            .put("access_mode", spec.path("accessModes").path(0).asText());
        return spec.has("storageClassName") ? json.set("storage_class", spec.get("storageClassName")) : json;
      }
    }
    return null;
  }

  /** Returns the pod and claims as text, without the names and order of the local directories, which are random. */
  private String comparableText() {
    ObjectNode copy = pod.deepCopy();
    for (String list : List.of("env", "volumeMounts")) {
      copy.findValues(list).forEach(items -> items.forEach(PodTemplate::blankLocalDirs));
    }
    return copy.toString() + claims;
  }

  private static void blankLocalDirs(JsonNode item) {
    String name = item.path("name").asText();
    if (name.equals("SPARK_LOCAL_DIRS") || name.startsWith("spark-local-dir-")) {
      ((ObjectNode) item).remove(List.of("value", "mountPath"));
    }
  }
}
