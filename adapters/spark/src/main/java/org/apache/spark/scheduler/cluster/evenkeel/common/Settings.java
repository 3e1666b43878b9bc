package org.apache.spark.scheduler.cluster.evenkeel.common;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.SparkConf;

/** Lists all {@code spark.evenkeel.*} settings. */
public final class Settings {
  /** The sections of docs/reference/spark-settings.md. */
  enum Topic { MEMORY, SPOT, COST, FAILURES, PODS, BINARY, POOL, OUTPUT }

  /** One row of docs/reference/spark-settings.md. The default and the description are Markdown. */
  static final class Setting {
    final Topic topic;
    /** The name without the prefix. If it ends with a dot, a label's key follows. */
    final String name;
    final String defaultValue;
    final String description;

    private Setting(Topic topic, String name, String defaultValue, String description) {
      this.topic = topic;
      this.name = name;
      this.defaultValue = defaultValue;
      this.description = description;
    }
  }

  /**
   * The allocator accepts all of these, because a shared spark-defaults.conf may contain the masters' settings, and a reused
   * SparkConf those that Evenkeel sets itself. After a change, regenerate the page as tests/allocator/SettingsPage.java describes.
   */
  static final List<Setting> ALL = List.of(
      new Setting(Topic.MEMORY, "executor.maxMemory", "none",
          "Lets executors [grow when they run out of memory](../spark/memory.md). The value is the most memory that an executor's "
              + "pod may have, including the overhead. A number without a unit is in MiB."),
      new Setting(Topic.SPOT, "decommission.enabled", "`false`, or `true` with `scaleIn.enabled` and dynamic allocation",
          "If `true`, an executor that is evicted or scaled in [finishes its tasks and moves its "
              + "data](../spark/spot.md#lossless-decommissioning) before it exits. It has no effect if `drainDisrupted` is `false`."),
      new Setting(Topic.SPOT, "decommission.gracePeriod", "`2m`",
          "With `decommission.enabled`, this becomes the `terminationGracePeriodSeconds` of the executor pods, unless they have a "
              + "longer one or an admission policy rejects it. "
              + "Set it to the time between your platform's warning and the loss of a node. It must be between "
              + "`1s` and `365d`."),
      new Setting(Topic.SPOT, "decommission.onSignal", "as `spark.decommission.enabled`",
          "With `decommission.enabled`, an executor follows Spark's own decommissioning when [the kubelet ends its "
              + "pod](../spark/spot.md#nodes-that-shut-down-without-a-deletion) without a deletion, as on GKE's spot nodes."),
      new Setting(Topic.SPOT, "decommission.reroute", "`true`",
          "With `decommission.enabled` and Spark's own shuffle without an external service, "
              + "[running tasks follow the blocks that move](../spark/spot.md#running-tasks-follow-the-blocks). If "
              + "`false`, no code of Evenkeel runs in the executors, and an executor that leaves waits for the tasks that may read from it."),
      new Setting(Topic.SPOT, "decommission.moveObjects", "`false`",
          "If `true`, you assert that `spark.serializer` preserves every object that the application caches, so "
              + "[blocks of JVM objects](spark-scale-in.md#which-blocks-can-move) move like any other."),
      new Setting(Topic.SPOT, "fallback.node.selector.", "none",
          "Selects the [fallback nodes](../spark/spot.md#fall-back-to-on-demand-nodes), which executors use when their preferred "
              + "nodes are unavailable. The setting gives the node label `LABEL` this value in the node selector. The value `-` removes "
              + "the label from the selector."),
      new Setting(Topic.SPOT, "fallback.tolerations", "none",
          "Lists additional taints that executors on the fallback nodes tolerate. Separate them with commas, and write each as "
              + "`KEY[=VALUE][:EFFECT]`."),
      new Setting(Topic.SPOT, "fallback.after", "`5m`",
          "A pod may wait this long for a preferred node before Evenkeel uses the fallback nodes. While more executors are being "
              + "evicted than remain ready, the wait is at most an eighth of `decommission.gracePeriod`. The value must be between `1s` and `365d`."),
      new Setting(Topic.COST, "scaleIn.enabled", "`false`",
          "If `true`, an application with dynamic allocation [gives idle executors back](../spark/cost.md) even if they hold shuffle data or "
              + "cached blocks. Their data moves to the executors that stay."),
      new Setting(Topic.FAILURES, "maxFreeRetries", "`3`",
          "A task may be interrupted by this many [node losses](../spark/differences.md#task-failures) without them counting toward "
              + "`spark.task.maxFailures`. With `0`, all of them count, as in Spark. That is the default if "
              + "`spark.task.maxFailures` is 1."),
      new Setting(Topic.FAILURES, "ignoreNodeLosses", "`true`",
          "If `true`, executors that end in a node loss don't count toward `spark.executor.maxNumFailures`."),
      new Setting(Topic.FAILURES, "discountFailures", "`true`",
          "If `true`, Evenkeel [counts only some failed starts](../spark/differences.md#the-limit-on-executor-failures) toward "
              + "`spark.executor.maxNumFailures`, because it retries faster than Spark. If `false`, every failed start counts, and from "
              + "Spark 4.2 so does every rejected pod. `false` also turns off the more lenient limit on Spark 3.5."),
      new Setting(Topic.FAILURES, "backoffAfter", "`0`",
          "After this many failed starts within 10 minutes, Evenkeel [backs off](rules.md#fail-2-backoff): it tries one executor "
              + "at a time until one starts successfully. With `0`, it never backs off."),
      new Setting(Topic.FAILURES, "abortJobs", "`false`",
          "If `true`, jobs fail instead of waiting when their resource profile has no executors and none can start. That is the "
              + "case when the driver may not create pods, or when an attempt fails during a backoff (see `backoffAfter`). A job that "
              + "is submitted later waits for the next attempt."),
      new Setting(Topic.FAILURES, "logExecutorOutput", "`true`",
          "If `true`, the driver [logs the last output](../spark/run.md#logs-and-metrics) of an executor that has failed."),
      new Setting(Topic.PODS, "concurrentCreates", "`true`",
          "If `true`, Evenkeel creates pods as fast as the API server allows, unless you set "
              + "`spark.kubernetes.allocation.batch.size`. If `false`, it always creates them in batches, as Spark does."),
      new Setting(Topic.PODS, "replaceEarly", "`true`",
          "If `true`, an executor is replaced as soon as it starts to decommission or its pod is being deleted. If `false`, it is "
              + "replaced after it has exited."),
      new Setting(Topic.PODS, "drainDisrupted", "`true`",
          "If `true`, an executor gets no new tasks once its pod is being evicted, preempted or deleted, and Spark reports that "
              + "cause when the executor is lost. That excludes pods that the kubelet terminates on its own."),
      new Setting(Topic.PODS, "avoidFailingNodes", "`true`",
          "If `true`, new pods avoid nodes on which executors keep failing, as long as they fit on other nodes."),
      new Setting(Topic.PODS, "containerErrorTimeout", "`2m`",
          "Evenkeel replaces a pod after its image pull or the creation of its container has kept failing for this long. With "
              + "`0`, it waits indefinitely."),
      new Setting(Topic.PODS, "startTimeout", "`0`, or `10m` if volume claims are reused",
          "Once a pod has a node, it has this long to start running, and as long again for its executor to register. Otherwise "
              + "Evenkeel replaces it. With `0`, Evenkeel waits indefinitely. Any other value is raised to `containerErrorTimeout` or "
              + "`spark.dynamicAllocation.executorIdleTimeout` if one of them is longer."),
      new Setting(Topic.PODS, "maxRetryDelay", "`2s`",
          "Evenkeel waits at most this long before it retries a Kubernetes API request that was refused or has failed. The value "
              + "must be at least `1s`. A `Retry-After` header takes precedence."),
      new Setting(Topic.PODS, "podRefreshInterval", "`10s`, or `1m` with a pod template file",
          "At this interval, Evenkeel runs your custom feature steps again and downloads a remote pod template again. New "
              + "executors get the result. With `0`, all executors get the pod that was built first, even if a local template file "
              + "changes."),
      new Setting(Topic.BINARY, "command", "none",
          "Evenkeel runs the `evenkeel` binary at this path on the driver's machine. Without the setting, it uses the binary in "
              + "the jar, or else the first one on the `PATH`."),
      new Setting(Topic.POOL, "pool.group", "the pool's only group",
          "Executors come from this group of the pool. You must set it if the pool offers several groups."),
      new Setting(Topic.POOL, "pool.token.file", "none",
          "This file contains your token for a pool that you name by its URL."),
      new Setting(Topic.POOL, "pool.ca.file", "`$EVENKEEL_CA_FILE`, or else the system's CAs",
          "This PEM file contains the certificate authority to trust for a pool with an `https://` URL."),
      new Setting(Topic.POOL, "pool.timeout", "none",
          "Jobs fail if the pool has provided no executor for them within this time. Without the setting, they wait indefinitely "
              + "for a free executor."),
      new Setting(Topic.POOL, "pool.checkVersions", "`true`",
          "If `true`, the pool refuses the application if its executors run another version of Spark."),
      new Setting(Topic.OUTPUT, "url", "none",
          "The [dashboard](../command/dashboard.md) and the [control API](http.md) of the application's executors are at this URL."),
      new Setting(Topic.OUTPUT, "token.file", "none",
          "This file on the driver's machine contains the token for that URL."));

  private Settings() {}

  /** Returns the {@code spark.evenkeel.*} keys that Evenkeel does not know. */
  public static List<String> unknown(SparkConf conf) {
    return Stream.of(conf.getAllWithPrefix(Policies.PREFIX)).map(setting -> setting._1())
        .filter(name -> find(name).isEmpty()).map(name -> Policies.PREFIX + name).sorted().collect(Collectors.toList());
  }

  /** Returns the application's keys that enable or configure memory growth, decommissioning, the fallback or scale-in. */
  public static List<String> optionalFeatures(SparkConf conf) {
    return Stream.of(conf.getAllWithPrefix(Policies.PREFIX)).filter(setting -> !setting._2().strip().equalsIgnoreCase("false"))
        .map(setting -> setting._1())
        .filter(name -> find(name).filter(setting -> Set.of(Topic.MEMORY, Topic.SPOT, Topic.COST).contains(setting.topic)).isPresent())
        .map(name -> Policies.PREFIX + name).sorted().collect(Collectors.toList());
  }

  private static Optional<Setting> find(String name) {
    return ALL.stream().filter(setting -> setting.name.endsWith(".") ? name.startsWith(setting.name) : name.equals(setting.name)).findFirst();
  }
}
