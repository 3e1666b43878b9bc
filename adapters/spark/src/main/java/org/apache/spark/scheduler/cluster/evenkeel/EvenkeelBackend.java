package org.apache.spark.scheduler.cluster.evenkeel;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.IntNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkException;
import org.apache.spark.deploy.security.HadoopDelegationTokenManager;
import org.apache.spark.launcher.SparkAppHandle;
import org.apache.spark.resource.ResourceProfile;
import org.apache.spark.rpc.RpcAddress;
import org.apache.spark.rpc.RpcCallContext;
import org.apache.spark.scheduler.ExecutorDecommission;
import org.apache.spark.scheduler.ExecutorDecommissionInfo;
import org.apache.spark.scheduler.ExecutorExited;
import org.apache.spark.scheduler.ExecutorKilled$;
import org.apache.spark.scheduler.Schedulable;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.TaskSetManager;
import org.apache.spark.scheduler.cluster.CoarseGrainedClusterMessages.RegisterExecutor;
import org.apache.spark.scheduler.cluster.CoarseGrainedSchedulerBackend;
import org.apache.spark.scheduler.cluster.SchedulerBackendUtils;
import org.apache.spark.scheduler.cluster.evenkeel.Groups.Group;
import org.apache.spark.util.ThreadUtils;
import org.apache.spark.util.Utils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Function1;
import scala.Option;
import scala.PartialFunction;
import scala.collection.immutable.Seq;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.FutureConverters;
import scala.runtime.AbstractPartialFunction;
import scala.runtime.BoxedUnit;

/** Scheduler backend that forwards Spark's executor requests to Evenkeel and reports executor events back to Spark. */
final class EvenkeelBackend extends CoarseGrainedSchedulerBackend implements Fleet.Driver {
  private static final Logger LOG = LoggerFactory.getLogger(EvenkeelBackend.class);
  /** The highest failure limit that Evenkeel supports. */
  private static final int MAX_FAILURE_LIMIT = 1 << 30;

  private final TaskSchedulerImpl scheduler;
  private final SparkContext sc;
  private final String masterLocation;
  private final String application;
  private final Groups groups;
  private final LauncherHandle handle;
  /** The {@code started} notice of each executor, keyed by executor number, which is the executor's id in Spark. */
  private final Map<String, JsonNode> startNotices = new ConcurrentHashMap<>();
  /** Executors that have registered and have not been reported lost. */
  private final Set<String> registeredIds = ConcurrentHashMap.newKeySet();
  /** The loss reason of each lost executor. */
  private final Map<String, String> lossReasons = new ConcurrentHashMap<>();
  /** Executors that are being removed, with the operation that removes them: {@code release} or {@code kill}. */
  private final Map<String, String> pendingRemovals = new ConcurrentHashMap<>();
  private final AtomicBoolean stopping = new AtomicBoolean();
  /**
   * Sends all updates to Evenkeel in the order in which Spark issued them. Spark may wait for this thread while it
   * holds the scheduler lock.
   */
  private final ExecutorService requestThread = ThreadUtils.newDaemonSingleThreadExecutor("evenkeel-requests");
  /** Runs periodic and delayed checks, and any work that takes the scheduler lock. */
  private final ScheduledExecutorService monitorThread = ThreadUtils.newDaemonSingleThreadScheduledExecutor("evenkeel-monitor");
  private int initialExecutors;
  private ExecutorProvider provider;
  private Capacity capacity;
  private Fleet fleet;

  EvenkeelBackend(TaskSchedulerImpl scheduler, SparkContext sc, String masterLocation) {
    super(scheduler, sc.env().rpcEnv());
    this.scheduler = scheduler;
    this.sc = sc;
    this.groups = new Groups(scheduler, sc);
    this.handle = new LauncherHandle(sc);
    this.masterLocation = masterLocation;
    this.application = uniqueFleetName(sc.appName());
  }

  /** Converts the application name into a valid fleet and pod name, and appends a unique suffix. */
  private static String uniqueFleetName(String name) {
    String slug = name.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]+", "-").replaceAll("^-+", "");
    String prefix = slug.substring(0, Math.min(slug.length(), 24)).replaceAll("-+$", "");
    long suffix = System.currentTimeMillis() * 1000 + ThreadLocalRandom.current().nextInt(1000);
    return (prefix.isEmpty() ? "spark" : prefix) + "-" + Long.toString(suffix, 36);
  }

  @Override
  public String applicationId() {
    return application;
  }

  @Override
  public void start() {
    super.start();
    try {
      String localDir = Path.of(sc.env().driverTmpDir().get()).getParent().toString();
      Path dir = Utils.createTempDir(localDir, "evenkeel").toPath();
      String binary = Binary.find(conf(), dir);
      Launch launch = new Launch(sc, application);
      provider = createProvider(launch, dir, binary);
      enableStageLevelScheduling();
      Group defaultGroup = groups.getOrCreate(sc.resourceProfileManager().defaultResourceProfile());
      defaultGroup.spec = provider.group(defaultGroup.profile);
      LogServlet.attach(sc, this::logFile, lossReasons::get);
      fleet = new Fleet(this, dir, binary, provider.options());
      fleet.start();
    } catch (SparkException | IOException e) {
      throw sneakyThrow(e);
    }
    monitorThread.scheduleWithFixedDelay(() -> withGroupStatus(status -> {
      groups.abortIfStartsFail(status);
      groups.reportShortfalls(status);
      if (groups.active().stream().anyMatch(group -> group.spec.has("roll"))) {
        Metrics.of(sc).forEach((id, metrics) -> postAsync("/v1/executors/" + id + "/metrics", metrics));
      }
    }), 10, 10, TimeUnit.SECONDS);
    initialExecutors = SchedulerBackendUtils.getInitialTargetExecutorNumber(conf(), SchedulerBackendUtils.DEFAULT_NUMBER_EXECUTORS());
    capacity = new Capacity(conf(), provider, initialExecutors);
    // Go through the base class, which applies later requests relative to this total.
    requestTotalExecutors(new scala.collection.immutable.Map.Map1<>(Groups.DEFAULT_PROFILE, initialExecutors),
        scala.collection.immutable.Map$.MODULE$.empty(), scala.collection.immutable.Map$.MODULE$.empty());
    handle.reportRunning(application);
  }

  /** Creates the provider that the master URL selects. */
  private ExecutorProvider createProvider(Launch launch, Path dir, String binary) throws SparkException, IOException {
    String[] parts = masterLocation.replaceAll("/+$", "").split("/", 2);
    return switch (parts.length > 1 ? parts[0] + "/" : parts[0]) {
      case "process" -> new ProcessExecutors(launch, dir);
      case "kube" -> new PodExecutors(launch, binary);
      case "pool/" -> new PoolExecutors(launch, dir, binary, parts[1]);
      default -> throw new SparkException("Unknown master URL " + EvenkeelClusterManager.SCHEME + masterLocation
          + ": use spark+evenkeel://process for local processes, spark+evenkeel://kube for pods,"
          + " or spark+evenkeel://pool/NAME for a pool");
    };
  }

  /** Throws a checked exception without declaring it, as Spark's Scala methods do. */
  @SuppressWarnings("unchecked")
  private static <E extends Throwable> RuntimeException sneakyThrow(Throwable error) throws E {
    throw (E) error;
  }

  /**
   * Enables stage-level scheduling by reflection. Spark decides on support from the master URL alone, and only
   * recognizes its built-in masters.
   */
  private void enableStageLevelScheduling() {
    try {
      var field = sc.resourceProfileManager().getClass().getDeclaredField("isStandaloneOrLocalCluster");
      field.setAccessible(true);
      field.setBoolean(sc.resourceProfileManager(), true);
    } catch (ReflectiveOperationException | RuntimeException e) {
      LOG.info("Cannot enable stage-level scheduling on this version of Spark: {}", e.toString());
    }
  }

  private Path logFile(String id) {
    JsonNode startNotice = startNotices.get(id);
    return startNotice == null ? null : provider.logFile(startNotice.path("executor").asText());
  }

  @Override
  public JsonNode fleetFile() {
    try {
      ObjectNode file = provider.fleetSettings();
      file.put("fleet", application);
      ObjectNode config = file.withObject("/config");
      // Back off instead of halting: no operator would resume the fleet, and later jobs may succeed.
      config.put("on_max_failures", "back_off");
      // Spark already limits failures per task. Queries that crash executors must not leave later queries without any.
      config.putIfAbsent("max_failures",
          IntNode.valueOf(Math.min(MAX_FAILURE_LIMIT, conf().getInt("spark.executor.maxNumFailures", MAX_FAILURE_LIMIT))));
      // One more than the number of failures that excludes a node, so that the next attempt can use another node.
      config.putIfAbsent("backoff_after", IntNode.valueOf(4));
      // Spark lets running tasks finish however long they take, and enforces any configured time limit itself.
      config.putIfAbsent("drain_timeout", TextNode.valueOf("8760h"));
      ObjectNode groupSpecs = file.putObject("groups");
      for (Group group : groups.active()) {
        groupSpecs.set(group.name(), group.spec.deepCopy().put("target", group.target));
      }
      return file;
    } catch (SparkException | IOException e) {
      throw sneakyThrow(e);
    }
  }

  @Override
  public void onListening(String url, Path token) {
    LOG.info("Evenkeel manages the executors; its dashboard is at {}, with the token in {}", url, token);
    // Expose both to the application and on the Environment page of the Spark UI.
    conf().set("spark.evenkeel.url", url).set("spark.evenkeel.token.file", token.toString());
  }

  @Override
  public double minRegisteredRatio() {
    return conf().contains("spark.scheduler.minRegisteredResourcesRatio") ? super.minRegisteredRatio() : 0.8;
  }

  @Override
  public boolean sufficientResourcesRegistered() {
    return totalRegisteredExecutors().get() >= initialExecutors * minRegisteredRatio();
  }

  @Override
  public boolean isReady() {
    Group group = groups.get(Groups.DEFAULT_PROFILE);
    if (group != null && group.failure != null) {
      throw sneakyThrow(new SparkException(group.failure));
    }
    return super.isReady();
  }

  @Override
  public Future<Object> doRequestTotalExecutors(scala.collection.immutable.Map<ResourceProfile, Object> totals) {
    Map<ResourceProfile, Integer> targets = capacity.limit(CollectionConverters.asJava(totals));
    return submit(() -> {
      for (Map.Entry<ResourceProfile, Integer> total : targets.entrySet()) {
        Group group = groups.getOrCreate(total.getKey());
        int target = total.getValue();
        if (group.target == target) {
          continue;
        }
        if (group.spec == null) {
          addGroup(group, target);
        } else {
          int previous = group.target;
          group.target = target;
          try {
            fleet.call("PUT", "/v1/groups/" + group.name(), Fleet.JSON.createObjectNode().put("target", target));
          } catch (IOException e) {
            group.target = previous; // Otherwise a retry with the same target would be skipped.
            throw e;
          }
        }
      }
      return true;
    });
  }

  /** Adds the group of a new resource profile to the fleet. On failure, aborts the jobs that need the profile. */
  private void addGroup(Group group, int target) throws InterruptedException {
    try {
      ObjectNode spec = provider.group(group.profile);
      fleet.call("PUT", "/v1/groups/" + group.name(), spec.deepCopy().put("target", target));
      group.target = target;
      group.spec = spec;
      group.failure = null;
    } catch (SparkException | IOException e) {
      String failure = "Cannot create executors for resource profile " + group.profile.id() + ": " + e.getMessage();
      monitorThread.execute(() -> groups.abort(group, failure));
    }
  }

  @Override
  public Future<Object> doKillExecutors(Seq<String> executorIds) {
    List<String> ids = new ArrayList<>(CollectionConverters.asJava(executorIds));
    for (String id : ids) {
      // Spark also calls this method to replace an executor whose heartbeats timed out, and would then count the loss
      // against its tasks. Like the Kubernetes backend, report the loss first as not caused by the application: usually
      // the node is gone.
      if (!executorsPendingToRemove().get(id).contains(true)) {
        removeExecutor(id, new ExecutorExited(-1, false, "Evenkeel: executor replaced after a heartbeat timeout or on request"));
      }
    }
    return submit(() -> {
      for (String id : ids) {
        pendingRemovals.put(id, "kill");
        try {
          fleet.call("POST", "/v1/executors/" + id + "/kill", null);
        } catch (Fleet.ApiException refused) {
          LOG.info("Cannot kill executor {}: {}", id, refused.getMessage());
          removeExecutor(id, ExecutorKilled$.MODULE$);
        }
      }
      return true;
    });
  }

  private Future<Object> submit(Callable<Object> task) {
    CompletableFuture<Object> result = new CompletableFuture<>();
    requestThread.execute(() -> {
      try {
        result.complete(task.call());
      } catch (Exception e) {
        result.completeExceptionally(e);
      }
    });
    return FutureConverters.asScala(result);
  }

  /** Sends a POST request to the control API without waiting for the response. */
  private void postAsync(String path, JsonNode body) {
    if (stopping.get()) {
      return;
    }
    requestThread.execute(() -> {
      try {
        fleet.call("POST", path, body);
      } catch (IOException e) {
        LOG.debug("{} {}: {}", path, body, e.getMessage());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    });
  }

  private void onRegistered(String id) {
    registeredIds.add(id);
    provider.onRegistered();
    Group group = groups.get(getExecutorResourceProfileId(id));
    if (group != null) {
      group.onExecutorStarted();
    }
    postAsync("/v1/executors/" + id + "/registered", null);
  }

  @Override
  public boolean isExecutorExcluded(String id, String host) {
    return lossReasons.containsKey(id) || super.isExecutorExcluded(id, host);
  }

  /** Provides delegation tokens for Hadoop services that require them, for example with Kerberos. */
  @Override
  public Option<HadoopDelegationTokenManager> createTokenManager() {
    return Option.apply(new HadoopDelegationTokenManager(conf(), sc.hadoopConfiguration(), driverEndpoint()));
  }

  @Override
  public DriverEndpoint createDriverEndpoint() {
    return new Endpoint();
  }

  private final class Endpoint extends DriverEndpoint {
    /**
     * Reports registrations to Evenkeel. A Spark listener would be unreliable, because the listener bus drops events
     * under load.
     */
    @Override
    public PartialFunction<Object, BoxedUnit> receiveAndReply(RpcCallContext context) {
      PartialFunction<Object, BoxedUnit> delegate = super.receiveAndReply(context);
      return new AbstractPartialFunction<>() {
        @Override
        public boolean isDefinedAt(Object message) {
          return delegate.isDefinedAt(message);
        }

        @Override
        public <M, R> R applyOrElse(M message, Function1<M, R> fallback) {
          R result = delegate.applyOrElse(message, fallback);
          if (message instanceof RegisterExecutor registration && isRegistered(registration.executorId())) {
            onRegistered(registration.executorId());
          }
          return result;
        }
      };
    }

    /** Defers the removal of a disconnected executor until Evenkeel reports the cause of the loss. */
    @Override
    public void onDisconnected(RpcAddress address) {
      Option<String> found = addressToExecutorId().get(address);
      if (found.isEmpty() || stopping.get()) {
        return;
      }
      String id = found.get();
      if (executorsPendingDecommission().contains(id)) {
        // The executor was being removed anyway, so its tasks need not wait until the node is confirmed lost.
        EvenkeelBackend.this.removeExecutor(id,
            new ExecutorDecommission(Option.empty(), "Evenkeel: executor disconnected while it was draining"));
        postAsync("/v1/executors/" + id + "/drained", null);
      } else if (disableExecutor(id)) {
        pendingRemovals.put(id, "kill");
        ObjectNode body = Fleet.JSON.createObjectNode().put("reason", "the executor disconnected from the driver");
        postAsync("/v1/executors/" + id + "/failed", body.put("within_ms", 5000));
        monitorThread.schedule(() -> removeDisconnected(id), 7, TimeUnit.SECONDS);
      }
    }
  }

  @Override
  public void onNotice(JsonNode notice) {
    String id = notice.path("number").asText();
    switch (notice.path("notice").asText()) {
      case "started" -> {
        startNotices.put(id, notice);
        if (notice.path("adopted").asBoolean()) {
          resendState(id);
        }
      }
      case "drain" -> drain(id, notice.path("rule").asText());
      case "refuse" -> removeExecutor(id, ExecutorKilled$.MODULE$);
      case "lost" -> onLost(id, new ExecutorLoss(notice));
      case "backoff" -> {
        groups.named(notice.path("group")).forEach(group -> group.inBackoff = notice.hasNonNull("until"));
        monitorThread.execute(() -> withGroupStatus(groups::abortIfStartsFail));
      }
      case "halted" -> {
        groups.all().forEach(group -> group.inBackoff = true);
        monitorThread.execute(() -> withGroupStatus(groups::abortIfStartsFail));
      }
      default -> LOG.debug("{}", notice);
    }
  }

  /**
   * Resends the state that a restarted Evenkeel has lost: whether the executor has registered, and whether it is being
   * removed.
   */
  private void resendState(String id) {
    if (isRegistered(id)) {
      postAsync("/v1/executors/" + id + "/registered", null);
    }
    String operation = pendingRemovals.get(id);
    if (operation != null) {
      postAsync("/v1/executors/" + id + "/" + operation, null);
    }
  }

  private boolean isRegistered(String id) {
    return CollectionConverters.asJava(getExecutorIds()).contains(id);
  }

  /**
   * Removes a disconnected executor whose loss has not been reported yet. A deleted pod can take long to terminate, and
   * its tasks should not wait for that.
   */
  private void removeDisconnected(String id) {
    String reason = "the executor disconnected from the driver and is being deleted";
    if (!stopping.get() && isRegistered(id) && lossReasons.putIfAbsent(id, reason) == null) {
      removeExecutor(id, new ExecutorExited(-1, false, "Evenkeel: " + reason));
    }
  }

  private void onLost(String id, ExecutorLoss loss) {
    JsonNode startNotice = startNotices.remove(id);
    pendingRemovals.remove(id);
    if (lossReasons.put(id, loss.description) != null) {
      return; // The executor was already removed after it disconnected.
    }
    boolean registered = registeredIds.remove(id);
    if (isRegistered(id)) {
      removeExecutor(id, loss.reason);
    } else if (!registered && loss.reason != ExecutorKilled$.MODULE$) {
      LOG.warn("Executor {} could not start: {}", id, loss.description);
      List<Group> affected = groups.named(startNotice == null ? MissingNode.getInstance() : startNotice.path("group"));
      affected.forEach(group -> group.lastStartError = loss.description);
      if (affected.stream().anyMatch(group -> group.inBackoff)) {
        monitorThread.execute(() -> withGroupStatus(groups::abortIfStartsFail));
      }
    }
  }

  /** Fetches the status of all groups and passes it to the consumer. */
  private void withGroupStatus(Consumer<JsonNode> consumer) {
    try {
      consumer.accept(fleet.call("GET", "/v1/fleet", null).path("groups"));
    } catch (IOException | RuntimeException e) {
      LOG.debug("Failed to read the fleet status", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void reviveOffers() {
    super.reviveOffers();
    groups.abortUnschedulableJobs();
  }

  /**
   * Stops scheduling tasks on the executor. With spark.decommission.enabled, the executor migrates its blocks and exits
   * on its own.
   */
  private void drain(String id, String rule) {
    pendingRemovals.putIfAbsent(id, "release");
    decommissionExecutor(id, new ExecutorDecommissionInfo("Evenkeel is draining the executor (" + rule + ")", Option.empty()), false, false);
    if (!conf().getBoolean("spark.decommission.enabled", false)) {
      reportDrainedWhenIdle(id);
    }
  }

  private void reportDrainedWhenIdle(String id) {
    if (!stopping.get() && isNeeded(id)) {
      monitorThread.schedule(() -> reportDrainedWhenIdle(id), 100, TimeUnit.MILLISECONDS);
    } else {
      postAsync("/v1/executors/" + id + "/drained", null);
    }
  }

  /**
   * Returns whether the executor is running tasks or the driver is still fetching results from it. The scheduler no
   * longer counts an executor as busy during such fetches.
   */
  private boolean isNeeded(String id) {
    synchronized (scheduler) {
      return scheduler.isExecutorBusy(id) || taskSets(scheduler.rootPool())
          .flatMap(tasks -> CollectionConverters.asJava(tasks.taskInfos()).values().stream())
          .anyMatch(task -> task.running() && task.executorId().equals(id));
    }
  }

  /** Returns all task sets in the pool. Spark's own list omits task sets that have no pending tasks. */
  private static Stream<TaskSetManager> taskSets(Schedulable pool) {
    return pool instanceof TaskSetManager tasks ? Stream.of(tasks) : pool.schedulableQueue().stream().flatMap(EvenkeelBackend::taskSets);
  }

  @Override
  public void onRestarted() {
    ArrayNode ids = Fleet.JSON.createArrayNode();
    // Use Evenkeel's executor ids, because the restarted process may not know the executor numbers yet.
    for (String id : CollectionConverters.asJava(getExecutorIds())) {
      JsonNode startNotice = startNotices.get(id);
      if (startNotice != null) {
        ids.add(startNotice.path("executor").asText());
      }
    }
    postAsync("/v1/executors", Fleet.JSON.createObjectNode().set("registered", ids));
  }

  @Override
  public void onTerminated(String reason) {
    groups.all().forEach(group -> groups.abort(group, reason));
  }

  @Override
  public void stop() {
    if (!stopping.compareAndSet(false, true)) {
      return;
    }
    if (fleet != null) {
      fleet.beginShutdown();
    }
    try {
      super.stop();
    } finally {
      if (fleet != null) {
        fleet.awaitExit(Duration.ofMinutes(1));
      }
      requestThread.shutdownNow();
      monitorThread.shutdownNow();
      handle.reportFinalState(SparkAppHandle.State.FINISHED);
    }
  }
}
