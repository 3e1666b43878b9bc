package org.apache.spark.scheduler.cluster.evenkeel;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkException;
import org.apache.spark.deploy.ExecutorFailureTracker;
import org.apache.spark.deploy.k8s.Config;
import org.apache.spark.resource.ResourceProfile;
import org.apache.spark.resource.ResourceProfile$;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Translates the settings of Spark's own allocator into a fleet file, for pods that Spark's feature steps build. */
final class AllocatorPods implements ExecutorProvider {
  private static final Logger LOG = LoggerFactory.getLogger(AllocatorPods.class);
  private static final String ALLOCATION = "spark.kubernetes.allocation.";
  /** The number of failed starts after which a group backs off, even if spark.executor.maxNumFailures allows more. */
  private static final int MAX_FAILED_STARTS = 20;
  private static final long MIN_START_TIMEOUT_MS = 600_000;

  private final SparkConf conf;
  private final PodTemplate.Builder templates;
  private final PodTemplate defaultTemplate;
  private final Map<String, String> credentials;

  /** {@code credentials} are the environment variables that point Evenkeel to its kubeconfig. */
  AllocatorPods(SparkConf conf, PodTemplate.Builder templates, Map<String, String> credentials) throws SparkException, IOException {
    if (conf.contains(ALLOCATION + "maximum")) {
      throw new SparkException(ALLOCATION + "maximum is set");
    }
    this.conf = conf;
    this.templates = templates;
    this.defaultTemplate = templates.build(ResourceProfile$.MODULE$.getOrCreateDefaultProfile(conf));
    this.credentials = credentials;
  }

  static boolean keepsPods(SparkConf conf) {
    return !conf.getBoolean("spark.kubernetes.executor.deleteOnTermination", true);
  }

  @Override
  public List<String> options() {
    return List.of("--cluster", "kube", "--connect-timeout", "10s");
  }

  @Override
  public Map<String, String> environment() {
    return credentials;
  }

  /** The roles that Spark's operators create don't allow Leases. */
  @Override
  public boolean usesLeaseFile() {
    return true;
  }

  /** Spark's allocator replaces deleted pods for as long as the application runs. */
  @Override
  public boolean restartsAfterShutdown() {
    return true;
  }

  @Override
  public ObjectNode fleetSettings() {
    ObjectNode file = Fleet.JSON.createObjectNode()
        .put("namespace", conf.get("spark.kubernetes.namespace", "default"))
        .put("shutdown", keepsPods(conf) ? "leave" : "delete");
    String startTimeout = Math.max(MIN_START_TIMEOUT_MS, conf.getTimeAsMs(ALLOCATION + "executor.timeout", "0")) + "ms";
    ObjectNode config = file.putObject("config")
        // The roles that Spark's operators create don't allow Events.
        .put("events", "off")
        .put("pod_name_prefix", defaultTemplate.namePrefix())
        .put("strict_fields", false)
        .put("check_all_containers", (Boolean) conf.get(Config.KUBERNETES_EXECUTOR_CHECK_ALL_CONTAINERS()))
        .put("keep_finished", keepsPods(conf))
        .put("pending_protection", conf.getTimeAsSeconds("spark.dynamicAllocation.executorIdleTimeout", "60s") + "s")
        .put("start_timeout", startTimeout)
        .put("register_timeout", startTimeout)
        // Spark asks executors to exit, however young they are.
        .put("short_life", "never")
        // FailureLimit enforces Spark's limit. A backoff that began earlier would delay the driver's exit.
        .put("max_failures", FleetManager.MAX_FAILURE_LIMIT)
        .put("backoff_after", Math.max(3, Math.min(ExecutorFailureTracker.maxNumExecutorFailures(conf), MAX_FAILED_STARTS)) + 1);
    if (driverPodName() == null) {
      config.put("owner", "none");
    } else {
      config.putObject("owner").put("kind", "Pod").put("name", driverPodName());
    }
    putLimit(config, ALLOCATION + "maxPendingPods");
    // An explicit batch size may be there to protect the cluster.
    if (conf.contains(ALLOCATION + "batch.size")) {
      LOG.info("{}batch.size limits how fast pods are created; remove it for full speed", ALLOCATION);
      config.putObject("ramp").putObject("fixed").put("size", conf.getInt(ALLOCATION + "batch.size", 0))
          .put("every", conf.getTimeAsMs(ALLOCATION + "batch.delay", "1s") + "ms");
    }
    return file;
  }

  @Override
  public ObjectNode group(ResourceProfile profile) throws SparkException, IOException {
    return group(templates.build(profile));
  }

  /** Spark's allocator retries when a feature step or the download of the pod template fails. */
  @Override
  public boolean canRetry(Exception error) {
    return true;
  }

  /** Returns the default profile's group, from the template that has already been built. */
  ObjectNode defaultGroup() {
    return group(defaultTemplate);
  }

  private ObjectNode group(PodTemplate template) {
    ObjectNode group = Fleet.JSON.createObjectNode().put("number_placeholder", PodTemplate.PLACEHOLDER).put("inject_env", false);
    // As in Spark, a rebuilt template applies only to new executors.
    group.putObject("roll").put("on_change", false);
    putLimit(group, ALLOCATION + "maxPendingPodsPerRp");
    group.set("template", template.toJson());
    // As in Spark, the driver's pod is the controller, so that Kueue admits the executors of an admitted driver.
    if (group.at("/template/metadata/labels").has("kueue.x-k8s.io/queue-name")) {
      group.withObject("/template/metadata/annotations").put("evenkeel.dev/queued-with-owner", "true");
    }
    ObjectNode claims = template.claims();
    if (claims != null) {
      boolean reuse = driverPodName() != null && conf.getBoolean("spark.kubernetes.driver.ownPersistentVolumeClaim", true)
          && conf.getBoolean("spark.kubernetes.driver.reusePersistentVolumeClaim", true);
      boolean wait = reuse && conf.getBoolean("spark.kubernetes.driver.waitToReusePersistentVolumeClaim", false);
      group.set("claims", claims.put("reuse", reuse).put("wait", wait));
    }
    return group;
  }

  private String driverPodName() {
    return conf.get("spark.kubernetes.driver.pod.name", null);
  }

  private void putLimit(ObjectNode parent, String setting) {
    int limit = conf.getInt(setting, Integer.MAX_VALUE);
    if (limit < Integer.MAX_VALUE) {
      parent.put("max_pending", limit);
    }
  }
}
