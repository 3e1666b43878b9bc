package org.apache.spark.scheduler.cluster.evenkeel.allocator.pods;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkException;
import org.apache.spark.deploy.k8s.Config;
import org.apache.spark.resource.ResourceProfile;
import org.apache.spark.resource.ResourceProfile$;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.reader.OptionsReader;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.CreationLimits;
import org.apache.spark.scheduler.cluster.evenkeel.common.ExecutorProvider;
import org.apache.spark.scheduler.cluster.evenkeel.common.Fleet;
import org.apache.spark.scheduler.cluster.evenkeel.common.FleetManager;
import org.apache.spark.scheduler.cluster.evenkeel.common.Groups;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.scheduler.cluster.evenkeel.common.Policies;
import org.slf4j.Logger;

/** Translates the settings of Spark's own allocator into a fleet file, for pods that Spark's feature steps build. */
public final class AllocatorPods implements ExecutorProvider {
  private static final Logger LOG = Loggers.of(AllocatorPods.class);
  static final String ALLOCATION = "spark.kubernetes.allocation.";
  /** A reused claim may belong to a zone in which its pod cannot start. Only the start timeout then tries another claim. */
  private static final Duration START_TIMEOUT_WITH_CLAIMS = Duration.ofMinutes(10);
  /** With a literal {@code never}, Evenkeel would warn about keys of the fleet file, which a Spark user cannot set. */
  private static final Duration NEVER = Duration.ofDays(365);
  /** After this time, Evenkeel stops waiting for a write in any case (SEE-5). */
  private static final int MAX_REQUEST_TIMEOUT_MS = 300_000;

  public final ProfileMemory memory;
  public final Fallback fallback;
  private final SparkConf conf;
  private final PodTemplate.Builder templates;
  private final PodTemplate defaultTemplate;
  private final Policies policies;
  /** The latest template that could be built for each profile. */
  private final Map<ResourceProfile, PodTemplate> built = new ConcurrentHashMap<>();
  /** The error that was last logged for each profile whose template cannot be rebuilt. */
  private final Map<ResourceProfile, String> buildErrors = new ConcurrentHashMap<>();
  /** Read once, because {@link PodWatch} overwrites the setting. */
  private final boolean isPollingEnabled;
  private final Map<String, String> credentials;
  private final AtomicBoolean hasReportedBypass = new AtomicBoolean();

  /** {@code credentials} are the environment variables that point Evenkeel to its kubeconfig. */
  public AllocatorPods(SparkConf conf, PodTemplate.Builder templates, Map<String, String> credentials) throws SparkException, IOException {
    if (conf.contains(ALLOCATION + "maximum")) {
      throw new SparkException(ALLOCATION + "maximum is set");
    }
    this.conf = conf;
    this.templates = templates;
    this.memory = new ProfileMemory(conf);
    this.policies = new Policies(conf);
    this.isPollingEnabled = conf.getBoolean("spark.kubernetes.executor.enableApiPolling", true);
    ResourceProfile defaultProfile = ResourceProfile$.MODULE$.getOrCreateDefaultProfile(conf);
    this.defaultTemplate = templates.build(defaultProfile);
    this.fallback = new Fallback(conf);
    Optional.ofNullable(fallback.warning(defaultTemplate.toJson())).ifPresent(LOG::warn);
    built.put(defaultProfile, defaultTemplate);
    this.credentials = credentials;
  }

  /** Returns how long Spark waits before it deletes the pod of an executor that it has removed. */
  public static Duration deleteDelay(SparkConf conf) {
    return Duration.ofMillis(conf.getTimeAsMs("spark.kubernetes.dynamicAllocation.deleteGracePeriod", "5s"));
  }

  public static boolean keepsPods(SparkConf conf) {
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

  /** Spark's allocator needs only {@code create} on claims, and can work without {@code list} or {@code delete} on pods. */
  @Override
  public boolean checksPermissions() {
    return true;
  }

  /** Short, because Spark's allocator can take over. */
  @Override
  public Duration startTimeout() {
    return Duration.ofSeconds(20);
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
    ObjectNode config = file.putObject("config")
        // The roles that Spark's operators create don't allow Events.
        .put("events", "off")
        .put("pod_name_prefix", defaultTemplate.namePrefix())
        .put("strict_fields", false)
        .put("check_all_containers", (Boolean) conf.get(Config.KUBERNETES_EXECUTOR_CHECK_ALL_CONTAINERS()))
        .put("keep_finished", keepsPods(conf))
        .put("pending_protection", format(pendingProtection()))
        .put("missing_pod_timeout", conf.getTimeAsMs("spark.kubernetes.executor.missingPodDetectDelta", "30s") + "ms");
    if (policies.decommissions) {
      // The longer period of the pods is for evictions. A sidecar that ignores SIGTERM would use all of it.
      config.put("delete_grace_period", ownGraceSeconds() + "s");
    }
    putTimeouts(config);
    putFailurePolicies(config);
    if (driverPodName() == null) {
      config.put("owner", "none");
    } else {
      config.putObject("owner").put("kind", "Pod").put("name", driverPodName());
    }
    putLimit(config, ALLOCATION + "maxPendingPods");
    config.put("max_pending_counts_queued", true);
    CreationLimits limits = OptionsReader.creationLimits(conf);
    if (limits.batchSize < CreationLimits.UNLIMITED) {
      if (policies.createsConcurrently) {
        LOG.info("{}batch.size limits how fast pods are created; remove it for full speed", ALLOCATION);
      }
      config.putObject("ramp").putObject("fixed").put("size", limits.batchSize).put("every", limits.batchDelayMs + "ms");
    }
    return file;
  }

  private Duration pendingProtection() {
    return Duration.ofSeconds(conf.getTimeAsSeconds("spark.dynamicAllocation.executorIdleTimeout", "60s"));
  }

  private void putTimeouts(ObjectNode config) {
    Duration start = policies.startTimeout;
    if (start == null && reusesClaims() && defaultTemplate.claims() != null) {
      start = max(START_TIMEOUT_WITH_CLAIMS, Duration.ofMillis(conf.getTimeAsMs(ALLOCATION + "executor.timeout", "0")));
    }
    Duration containerError = policies.containerErrorTimeout;
    // Evenkeel warns about a start timeout that is shorter than these two.
    String startTimeout = format(max(start == null || start.isZero() ? NEVER : start, max(containerError, pendingProtection())));
    config.put("start_timeout", startTimeout).put("register_timeout", startTimeout)
        .put("container_error_timeout", containerError.isZero() ? "never" : format(containerError))
        // Without a backoff, a pod with an invalid image name would be replaced in a tight loop.
        .put("tolerate_invalid_images", true);
    if (isPollingEnabled) {
      config.put("relist_every", conf.getTimeAsMs("spark.kubernetes.executor.apiPollingInterval", "30s") + "ms");
    }
    int requestTimeout = conf.getInt("spark.kubernetes.driver.requestTimeout", 0);
    if (requestTimeout > 0) {
      config.put("request_timeout", Math.min(requestTimeout, MAX_REQUEST_TIMEOUT_MS) + "ms");
    }
  }

  /** Spark's allocator retries everything once per second, and never gives up on its own. */
  private void putFailurePolicies(ObjectNode config) {
    String maxDelay = format(policies.maxRetryDelay);
    config.put("quota_retry", "1s").put("quota_retry_max", maxDelay).put("api_retry_max", maxDelay)
        .put("rejection_retries", "none")
        // Spark asks executors to exit, however young they are.
        .put("short_life", "never")
        // FailureLimit enforces Spark's limit, so Evenkeel needs no history of failures.
        .put("max_failures", FleetManager.MAX_FAILURE_LIMIT).put("failure_window", "1m");
    if (policies.backoffAfter > 0) {
      config.put("backoff_after", policies.backoffAfter);
    } else {
      // In a backoff, all other executors would wait until a probe has registered.
      config.put("backoff_after", FleetManager.MAX_FAILURE_LIMIT);
      // With a fallback, these two decide which disruptions count as repeated, and when the preferred nodes are tried again.
      if (!fallback.isConfigured()) {
        config.put("backoff_window", "1s").put("backoff_first", "1s");
      }
    }
    if (policies.avoidsFailingNodes) {
      config.put("avoided_node_timeout", "2s");
      // Uncaught exceptions and heap errors would occur on any node.
      config.putArray("application_exit_codes").add(50).add(51).add(52);
    } else {
      config.put("avoid_nodes", "never");
    }
  }

  private static Duration max(Duration first, Duration second) {
    return first.compareTo(second) < 0 ? second : first;
  }

  private static String format(Duration duration) {
    return duration.toMillis() + "ms";
  }

  /** Rebuilds the profile's pod. If that fails, an earlier pod of the profile stays in use. */
  @Override
  public ObjectNode group(ResourceProfile profile) throws SparkException, IOException {
    if (built.containsKey(profile)) {
      rebuild(profile);
    } else {
      built.put(profile, templates.build(profile));
    }
    return memory.configure(profile.id(), group(built.get(profile)));
  }

  /** Rebuilds the pods of all profiles, and returns whether any has changed. */
  boolean rebuild() {
    boolean hasChanged = false;
    for (ResourceProfile profile : built.keySet()) {
      hasChanged |= rebuild(profile);
    }
    return hasChanged;
  }

  private boolean rebuild(ResourceProfile profile) {
    TemplateDirs dirs = new TemplateDirs(conf.get(PodTemplate.TEMPLATE_FILE, ""));
    try (dirs) {
      PodTemplate template = templates.rebuild(profile);
      buildErrors.remove(profile);
      if (template.isEquivalentTo(built.get(profile))) {
        return false;
      }
      built.put(profile, template);
      LOG.info("The executor pod of ResourceProfile Id {} has changed; running executors stay as they are", profile.id());
      return true;
    } catch (Exception e) { // Feature steps may throw checked exceptions without declaring them.
      if (!e.toString().equals(buildErrors.put(profile, e.toString()))) {
        LOG.warn("Failed to rebuild the executor pod of ResourceProfile Id {}, so new executors get the previous one", profile.id(), e);
      }
      return false;
    }
  }

  /** Returns the default profile's pod without the changes for lossless decommissioning. */
  ObjectNode sparksPod() {
    return defaultTemplate.sparksPod();
  }

  /** Returns the pods' grace period under Spark's allocator. */
  public long ownGraceSeconds() {
    return DecommissionSetup.graceSeconds(sparksPod());
  }

  /** Returns whether the application's own preStop hook lets tasks continue on a pod that is being deleted. */
  public boolean hasOwnHook() {
    return PodTemplate.sparkContainer(sparksPod().path("spec")).path("lifecycle").has("preStop");
  }

  boolean addsHook() {
    return templates.addsHook;
  }

  /** Leaves the hook and the grace period of the pods that are built from now on unchanged. */
  void omitHook() {
    templates.addsHook = false;
  }

  /** Returns the text that precedes the executor id in a pod's name. */
  public String podNamePrefix() {
    return defaultTemplate.namePrefix();
  }

  /** Spark's allocator retries when a feature step or the download of the pod template fails. */
  @Override
  public boolean canRetry(Exception error) {
    return !(error instanceof PodTemplate.Unsupported);
  }

  /** Returns the default profile's group, from the template that has already been built. */
  public ObjectNode defaultGroup() {
    return memory.configure(Groups.DEFAULT_PROFILE, group(defaultTemplate));
  }

  private ObjectNode group(PodTemplate template) {
    ObjectNode group = Fleet.JSON.createObjectNode().put("number_placeholder", PodTemplate.PLACEHOLDER).put("inject_env", false);
    // As in Spark, a rebuilt template applies only to new executors.
    group.putObject("roll").put("on_change", false);
    putLimit(group, ALLOCATION + "maxPendingPodsPerRp");
    // An executor that is not drained still works until its pod is gone.
    group.put("replace", policies.replacesEarly ? "at_once" : "after_termination")
        .put("replace_before_disruption", policies.replacesEarly && policies.drainsDisrupted);
    ObjectNode pod = template.toJson();
    if (!policies.logsExecutorOutput) {
      // Keep Kubernetes' default, so that no output is copied into the pod's status either.
      for (String list : List.of("containers", "initContainers")) {
        for (JsonNode container : pod.path("spec").path(list)) {
          ((ObjectNode) container).putIfAbsent("terminationMessagePolicy", pod.textNode("File"));
        }
      }
    }
    group.set("template", pod);
    fallback.addTo(group);
    if (KueueLabels.chooseController(group, templates.driverLabels()) && !hasReportedBypass.getAndSet(true)) {
      LOG.warn("The executors bypass Kueue's quota, because the driver is in their queue {}; give the driver another queue",
          KueueLabels.queueOf(group));
    }
    ObjectNode claims = template.claims();
    if (claims != null) {
      boolean reuse = reusesClaims();
      boolean wait = reuse && conf.getBoolean("spark.kubernetes.driver.waitToReusePersistentVolumeClaim", false);
      group.set("claims", claims.put("reuse", reuse).put("wait", wait));
    }
    return group;
  }

  private boolean reusesClaims() {
    return driverPodName() != null && conf.getBoolean("spark.kubernetes.driver.ownPersistentVolumeClaim", true)
        && conf.getBoolean("spark.kubernetes.driver.reusePersistentVolumeClaim", true);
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
