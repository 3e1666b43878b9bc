package org.apache.spark.scheduler.cluster.evenkeel.common;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import org.apache.spark.resource.ResourceProfile;
import org.apache.spark.scheduler.ExecutorDecommissionInfo;
import org.apache.spark.scheduler.ExecutorExited;
import org.apache.spark.scheduler.ExecutorKilled$;
import org.apache.spark.scheduler.ExecutorLossReason;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.cluster.CoarseGrainedSchedulerBackend;
import org.apache.spark.scheduler.cluster.evenkeel.common.Groups.Group;
import org.apache.spark.scheduler.cluster.evenkeel.internals.BlockManagerEndpoints;
import org.apache.spark.scheduler.cluster.evenkeel.internals.DecommissionReasons;
import org.slf4j.Logger;
import scala.Option;

/** Reports Spark's view of each executor to Evenkeel, and Evenkeel's notices about executors to Spark. */
public final class ExecutorTracker {
  private static final Logger LOG = Loggers.of(ExecutorTracker.class);
  /** How long Spark gets to remove the block manager of a lost executor. */
  private static final Duration REMOVAL_DELAY = Duration.ofSeconds(3);
  /** The rules under which Evenkeel drains an executor that the cluster or another client is removing. */
  private static final Set<String> DISRUPTION_RULES = Set.of("SPOT", "END-1");

  private final FleetManager manager;
  private final CoarseGrainedSchedulerBackend backend;
  private final TaskSchedulerImpl scheduler;
  private final BiConsumer<String, ExecutorLossReason> remove;
  private final BiConsumer<String, ExecutorLoss> onLoss;
  private final Policies policies;
  private final Redactor redactor;
  private final RunningTasks tasks;
  private final LossLog lossLog;
  private volatile BiConsumer<String, ExecutorLoss> lossInspector = (id, loss) -> {};
  /** The {@code started} notice of each executor, keyed by executor number, which is the executor's id in Spark. */
  private final Map<String, JsonNode> startNotices = new ConcurrentHashMap<>();
  /** The profile id of each executor that has registered and has not been reported lost. */
  private final Map<String, Integer> registered = new ConcurrentHashMap<>();
  private final LostExecutors lost = new LostExecutors();
  /** Executors that are being removed, with the operation that removes them: {@code release} or {@code kill}. */
  private final Map<String, String> pendingRemovals = new ConcurrentHashMap<>();
  /** Executors that Spark itself is decommissioning or stopping, and that need no drain. */
  private final Set<String> releasedBySpark = ConcurrentHashMap.newKeySet();
  /** Executors that have finished their departure, so that it no longer matters how they end. */
  private final Set<String> dismissed = ConcurrentHashMap.newKeySet();
  /** Executors that scale-in has removed. */
  private final Set<String> shrunk = ConcurrentHashMap.newKeySet();
  /** The loss reason of each executor that is expected to decommission itself. */
  private final Map<String, String> decommissionReasons = new ConcurrentHashMap<>();
  private volatile Consumer<String> onDisrupted = id -> drain(id, "Evenkeel: the executor is being evicted, preempted or deleted");

  ExecutorTracker(FleetManager manager, CoarseGrainedSchedulerBackend backend, TaskSchedulerImpl scheduler,
      BiConsumer<String, ExecutorLossReason> remove, BiConsumer<String, ExecutorLoss> onLoss) {
    this.manager = manager;
    this.backend = backend;
    this.scheduler = scheduler;
    this.remove = remove;
    this.onLoss = onLoss;
    this.policies = new Policies(scheduler.sc().conf());
    this.redactor = new Redactor(scheduler.sc().conf());
    this.tasks = new RunningTasks(scheduler);
    this.lossLog = new LossLog(policies);
  }

  /** Replaces the handler for executors that the cluster is removing. The default one drains them immediately. */
  public void setDisruptionHandler(Consumer<String> handler) {
    onDisrupted = handler;
  }

  /** Sets a function that gets each loss before Spark does, while the executor's tasks are still known. */
  public void setLossInspector(BiConsumer<String, ExecutorLoss> inspector) {
    lossInspector = inspector;
  }

  public boolean isRegistered(String id) {
    return backend.getExecutorResourceProfileId(id) != ResourceProfile.UNKNOWN_RESOURCE_PROFILE_ID();
  }

  public boolean isLost(String id) {
    return lost.contains(id);
  }

  /**
   * Returns how many of the executors that Spark has {@code requested} the profiles lack. As in Spark's allocator, one that is leaving
   * counts until it has exited. An executor that only Evenkeel wants is missing only if the profile has no other.
   */
  public int missing(ToIntFunction<ResourceProfile> requested) {
    Map<Integer, Integer> counts = new HashMap<>();
    registered.values().forEach(profile -> counts.merge(profile, 1, Integer::sum));
    long missing = 0;
    for (Group group : manager.groups.all()) {
      int needed = Math.min(group.target, Math.max(1, requested.applyAsInt(group.profile)));
      missing += Math.max(0, needed - counts.getOrDefault(group.profile.id(), 0));
    }
    return (int) Math.min(missing, Integer.MAX_VALUE);
  }

  /** Returns why the executor was lost, or null. */
  public String lossDescription(String id) {
    return lost.reason(id);
  }

  /** Returns Evenkeel's id for the executor with this Spark id, or null. */
  public String evenkeelId(String id) {
    JsonNode startNotice = startNotices.get(id);
    return startNotice == null ? null : startNotice.path("executor").asText();
  }

  /** Returns when the executor's pod was requested, or null if that is unknown or has been returned before. */
  public Long takeCreationTime(String id) {
    String executor = evenkeelId(id);
    return executor == null ? null : manager.creations.takeTime(executor);
  }

  /** Returns the executor's node, or an empty string if it is unknown. */
  public String nodeOf(String id) {
    JsonNode startNotice = startNotices.get(id);
    return startNotice == null ? "" : startNotice.path("node").asText("");
  }

  public void onRegistered(Collection<String> ids) {
    ArrayNode numbers = Fleet.JSON.createArrayNode();
    for (String id : ids) {
      if (isLost(id)) {
        // A registration can be reported after the loss that followed it. Spark must then get only the reason from onLost,
        // which decides whether the tasks are charged and whether the recovery mode starts.
        if (lost.takeUnregistered(id)) {
          remove.accept(id, new ExecutorExited(-1, false, "Evenkeel: " + lossDescription(id)));
        }
        continue;
      }
      int profile = backend.getExecutorResourceProfileId(id);
      registered.put(id, profile);
      forgetIfLost(id);
      numbers.add(id);
      Group group = manager.groups.get(profile);
      if (group != null) {
        group.onExecutorStarted();
      }
    }
    manager.requests.post("/v1/executors", Fleet.JSON.createObjectNode().set("registered", numbers));
  }

  /**
   * Reports an executor that has disconnected from the driver. If it exits within the timeout, its exit status
   * determines the loss reason. Otherwise Evenkeel deletes it.
   */
  public void onDisconnected(String id, Duration timeout) {
    pendingRemovals.put(id, "kill");
    forgetIfLost(id);
    ObjectNode body = Fleet.JSON.createObjectNode().put("reason", "the executor disconnected from the driver");
    post(id, "failed", body.put("within_ms", timeout.toMillis()));
    manager.timer.after(timeout.plusSeconds(2), () -> removeDisconnected(id));
  }

  /**
   * Removes a disconnected executor whose loss has not been reported yet. A deleted pod can take long to terminate, and
   * its tasks should not wait for that.
   */
  private void removeDisconnected(String id) {
    String reason = "the executor disconnected from the driver and is being deleted";
    if (!scheduler.sc().isStopped() && isRegistered(id) && lost.add(id, reason, true)) {
      remove.accept(id, new ExecutorExited(-1, false, "Evenkeel: " + reason));
    }
  }

  /** Reports that Spark is decommissioning the executor, or has asked it to exit. */
  public void release(String id) {
    if (!isLost(id) && pendingRemovals.putIfAbsent(id, "release") == null) {
      releasedBySpark.add(id);
      forgetIfLost(id);
      post(id, "release", null);
    }
  }

  /** Has Evenkeel remove the executor. Unlike after a drain notice, the executor gets no task from this moment. */
  public void releaseNow(String id, String message) {
    post(id, "release", null);
    drain(id, message);
  }

  /** Counts the executor's end as the result of a lower target. */
  public void onShrunk(String id) {
    shrunk.add(id);
    forgetIfLost(id);
  }

  /** Reports that Spark is decommissioning the executor, for whatever reason. */
  public void onDecommissioning(String id) {
    release(id);
    applyDecommissionReason(id);
  }

  /** Counts the executor's end as intended. It exits with an error if it contacts a driver that has already unregistered it. */
  public void dismiss(String id) {
    dismissed.add(id);
    forgetIfLost(id);
  }

  /** Deletes the executors immediately. */
  public CompletableFuture<Object> kill(List<String> ids) {
    return manager.requests.submit(() -> {
      for (String id : ids) {
        pendingRemovals.put(id, "kill");
        forgetIfLost(id);
        try {
          manager.call("POST", "/v1/executors/" + id + "/kill", null);
        } catch (Fleet.ApiException refused) {
          LOG.info("Cannot kill executor {}: {}", id, refused.getMessage());
          forget(id);
          remove.accept(id, ExecutorKilled$.MODULE$);
        }
      }
      return true;
    });
  }

  public void reportDrained(String id) {
    post(id, "drained", null);
  }

  private void post(String id, String operation, JsonNode body) {
    manager.requests.post("/v1/executors/" + id + "/" + operation, body);
  }

  void onNotice(JsonNode notice) {
    if (scheduler.sc().isStopped()) {
      return; // The backend may no longer accept messages.
    }
    String id = notice.path("number").asText();
    switch (notice.path("notice").asText()) {
      case "started":
        startNotices.put(id, notice);
        if (notice.path("adopted").asBoolean()) {
          resendState(id);
        }
        break;
      case "drain":
        if (DISRUPTION_RULES.contains(notice.path("rule").asText())) {
          onDisrupted.accept(id);
        } else if (!releasedBySpark.contains(id)) {
          drain(id, notice.path("rule").asText().equals("ROLL") ? "Evenkeel: a rollout replaces the executor" : "Evenkeel: the executor was released");
        }
        break;
      case "refuse":
        // An executor that is gone gets a more specific reason from its lost notice.
        if (!isLost(id)) {
          remove.accept(id, ExecutorKilled$.MODULE$);
        }
        break;
      case "lost":
        onLost(id, notice);
        break;
      default:
        LOG.debug("{}", notice);
    }
  }

  /**
   * Resends the state that a restarted Evenkeel has lost: whether the executor has registered, and whether it is being
   * removed.
   */
  private void resendState(String id) {
    if (isRegistered(id)) {
      post(id, "registered", null);
    }
    String operation = pendingRemovals.get(id);
    if (operation != null) {
      post(id, operation, null);
    }
  }

  private void onLost(String id, JsonNode notice) {
    JsonNode startNotice = startNotices.get(id);
    if (shrunk.contains(id) && notice.path("cause").asText().equals("released")) {
      notice = ((ObjectNode) notice).deepCopy().put("cause", "shrunk");
    }
    if (dismissed.contains(id) && (notice.path("cause").has("app_failed") || notice.path("cause").asText().equals("deleted_by_other"))) {
      notice = ((ObjectNode) notice).deepCopy().put("cause", "released").without("end");
    }
    ExecutorLoss loss = new ExecutorLoss(notice, startNotice, registered.containsKey(id) || isRegistered(id), redactor);
    boolean isNew = lost.add(id, policies.isAllocator ? loss.description : lossLog.describe(loss), loss.hadRegistered);
    forget(id);
    manager.timer.after(REMOVAL_DELAY, () -> removeLateBlockManager(id));
    if (!isNew) {
      return; // The executor was removed after it disconnected, or a restarted Evenkeel has repeated the notice.
    }
    try {
      lossInspector.accept(id, loss);
    } catch (RuntimeException | LinkageError e) { // Spark must still learn of the loss.
      LOG.warn("Cannot check why executor {} was lost", id, e);
    }
    // If the executor has registered in the meantime, onRegistered may already have reported the loss.
    if (isRegistered(id) && (loss.hadRegistered || lost.takeUnregistered(id))) {
      lossLog.onRemoved(id, loss);
      remove.accept(id, policies.isAllocator
          ? loss.reasonForAllocator(loss.usesFreeRetry ? tasks.countNodeLoss(id) : 0, policies.maxFreeRetries)
          : loss.reasonForMaster(policies.logsExecutorOutput));
    } else if (!loss.hadRegistered && !loss.isIntentional) {
      lossLog.onFailedStart(id, loss);
      List<Group> affected = manager.groups.named(startNotice == null ? MissingNode.getInstance() : startNotice.path("group"));
      affected.forEach(group -> group.lastStartError = lossLog.describe(loss));
      if (affected.stream().anyMatch(group -> group.inBackoff)) {
        manager.checkStarts();
      }
    } else {
      lossLog.onEnded(id, loss);
    }
    onLoss.accept(id, loss);
  }

  /**
   * A block manager can register after Spark has removed its executor, which then stays listed as active. Spark's allocator
   * removes every executor again when its pod has ended.
   */
  private void removeLateBlockManager(String id) {
    if (scheduler.sc().isStopped() || isRegistered(id)) {
      return;
    }
    BlockManagerEndpoints.lookUp(scheduler.sc(), id,
        found -> found.ifPresent(endpoint -> remove.accept(id, new ExecutorExited(-1, false, "Evenkeel: " + lossDescription(id)))));
  }

  private void forget(String id) {
    startNotices.remove(id);
    registered.remove(id);
    decommissionReasons.remove(id);
    pendingRemovals.remove(id);
    releasedBySpark.remove(id);
    dismissed.remove(id);
    shrunk.remove(id);
  }

  /** Removes state that was added after the lost notice, or concurrently with it. Nothing else would remove it. */
  private void forgetIfLost(String id) {
    if (isLost(id)) {
      forget(id);
    }
  }

  /**
   * Stops scheduling tasks on the executor. With spark.decommission.enabled, the executor migrates its blocks and exits
   * on its own. Spark shows {@code message} as the loss reason.
   */
  public void drain(String id, String message) {
    if (releasedBySpark.contains(id) || isLost(id)) {
      explainDecommission(id, message);
      return;
    }
    pendingRemovals.putIfAbsent(id, "release");
    forgetIfLost(id);
    // An executor that is notified would exit on its own, without waiting for the Decommissioner.
    boolean isSilent = policies.decommissionsOnSignal;
    if (backend.decommissionExecutor(id, new ExecutorDecommissionInfo(message, Option.empty()), false, isSilent)) {
      LOG.info("Draining executor {} ({})", id, message);
    }
    if (!policies.decommissions && !scheduler.sc().conf().getBoolean("spark.decommission.enabled", false)) {
      reportDrainedWhenIdle(id);
    }
  }

  /** Sets the loss reason of an executor that is decommissioning or will be, for example through its preStop script. */
  public void explainDecommission(String id, String message) {
    decommissionReasons.put(id, message);
    applyDecommissionReason(id);
    forgetIfLost(id);
  }

  private void applyDecommissionReason(String id) {
    if (!decommissionReasons.containsKey(id)) {
      return;
    }
    DecommissionReasons.replace(backend, id, () -> decommissionReasons.remove(id));
  }

  private void reportDrainedWhenIdle(String id) {
    if (tasks.needs(id)) {
      manager.timer.after(Duration.ofMillis(100), () -> reportDrainedWhenIdle(id));
    } else {
      reportDrained(id);
    }
  }

  /** Registers all executors with a restarted Evenkeel, which reports those that have disappeared in the meantime. */
  void onRestarted() {
    ArrayNode ids = Fleet.JSON.createArrayNode();
    // Use Evenkeel's executor ids, because the restarted process may not know the executor numbers yet.
    registered.keySet().stream().filter(this::isRegistered).map(this::evenkeelId).filter(id -> id != null).forEach(ids::add);
    manager.requests.post("/v1/executors", Fleet.JSON.createObjectNode().set("registered", ids));
  }
}
