package org.apache.spark.scheduler.cluster.evenkeel.common;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.IntNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkEnv;
import org.apache.spark.SparkException;
import org.apache.spark.resource.ResourceProfile;
import org.apache.spark.resource.ResourceProfile$;
import org.apache.spark.scheduler.ExecutorLossReason;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.cluster.CoarseGrainedSchedulerBackend;
import org.apache.spark.scheduler.cluster.evenkeel.common.Groups.Group;
import org.apache.spark.util.Utils;
import org.slf4j.Logger;

/**
 * Runs the fleet of one Spark application: starts Evenkeel, forwards Spark's executor targets, and routes the fleet's
 * notices. {@code EvenkeelBackend} and {@code PodAllocator} are both built on this class.
 */
public final class FleetManager {
  private static final Logger LOG = Loggers.of(FleetManager.class);
  public static final String URL_SETTING = "spark.evenkeel.url";
  private static final String TOKEN_SETTING = "spark.evenkeel.token.file";
  /** The highest failure limit that Evenkeel supports. */
  public static final int MAX_FAILURE_LIMIT = 1 << 30;
  private static final int MAX_TARGET = 1 << 30;

  public final Groups groups = new Groups();
  public final Timer timer = new Timer("evenkeel-monitor", this::isStopping);
  public final Requests requests;
  public final Fleet fleet;
  final CreationLog creations = new CreationLog(groups, timer);
  private final SparkConf conf;
  private final String name;
  private final ExecutorProvider provider;
  private final List<Timer> otherTimers = new CopyOnWriteArrayList<>();
  private final List<Consumer<JsonNode>> noticeListeners = new CopyOnWriteArrayList<>();
  /** The groups whose definition predates a change of the settings. */
  private final Set<Group> outdated = ConcurrentHashMap.newKeySet();
  /** The target that Evenkeel has last accepted for each group. Only tasks of {@link #requests} use this and the next two. */
  private final Map<Group, Integer> sentTargets = new HashMap<>();
  /** The groups whose definition is about to be built again. */
  private final Set<Group> retrying = new HashSet<>();
  /** The error that was last logged for each group whose definition cannot be built. */
  private final Map<Group, String> buildErrors = new HashMap<>();
  /** These are null until {@link #attach}. Before that all targets are 0, so there is nothing to report. */
  private volatile GroupMonitor monitor;
  private volatile ExecutorTracker executors;
  private volatile SparkContext sc;

  public FleetManager(SparkConf conf, String name, ExecutorProvider provider) throws IOException, InterruptedException {
    this.conf = conf;
    this.name = name;
    this.provider = provider;
    this.fleet = new Fleet(this, conf, provider);
    this.requests = new Requests(fleet);
  }

  /** Converts the application name into a valid fleet and pod name, and appends a unique suffix. */
  public static String uniqueName(String name) {
    String slug = name.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]+", "-").replaceAll("^-+", "");
    String prefix = slug.substring(0, Math.min(slug.length(), 24)).replaceAll("-+$", "");
    long suffix = System.currentTimeMillis() * 1000 + ThreadLocalRandom.current().nextInt(1000);
    return (prefix.isEmpty() ? "spark" : prefix) + "-" + Long.toString(suffix, 36);
  }

  /** Creates a private directory for the executors' files, which Spark deletes when the driver exits. */
  public static Path createDir() {
    return Utils.createTempDir(Path.of(SparkEnv.get().driverTmpDir().get()).getParent().toString(), "evenkeel").toPath();
  }

  /** Starts Evenkeel with the default profile's group and a target of 0. */
  public void start(ObjectNode defaultGroup) throws SparkException, InterruptedException {
    groups.getOrCreate(ResourceProfile$.MODULE$.getOrCreateDefaultProfile(conf)).spec = defaultGroup;
    fleet.start();
  }

  /**
   * Connects the fleet to Spark's scheduler. {@code remove} removes an executor from the backend, and {@code onLoss} is
   * called for each executor that Evenkeel reports lost.
   */
  public ExecutorTracker attach(CoarseGrainedSchedulerBackend backend, TaskSchedulerImpl scheduler,
      BiConsumer<String, ExecutorLossReason> remove, BiConsumer<String, ExecutorLoss> onLoss) {
    sc = scheduler.sc();
    FleetSource metrics = new FleetSource();
    metrics.register(sc, timer);
    monitor = new GroupMonitor(scheduler, groups, fleet, metrics);
    executors = new ExecutorTracker(this, backend, scheduler, remove, onLoss.andThen((id, loss) -> metrics.onLoss(loss)));
    timer.every(Duration.ofSeconds(10), monitor::poll);
    return executors;
  }

  private boolean isStopping() {
    return sc != null && sc.isStopped();
  }

  /** Returns a timer with a thread of its own, which stops with the fleet. */
  public Timer newTimer(String name) {
    Timer created = new Timer(name, this::isStopping);
    otherTimers.add(created);
    return created;
  }

  /** Passes all later notices to the listener, which must not block. */
  public void addNoticeListener(Consumer<JsonNode> listener) {
    noticeListeners.add(listener);
  }

  /**
   * Calls the control API. Within a task of {@link #requests}, waits while Evenkeel is unavailable. Elsewhere, overtakes
   * the queued requests and fails instead of waiting.
   */
  public JsonNode call(String method, String path, JsonNode body) throws IOException, InterruptedException {
    return requests.isCurrentThread() ? fleet.deliver(method, path, () -> body) : fleet.call(method, path, body);
  }

  /** Returns the fleet file for the current desired state. */
  ObjectNode fleetFile() throws SparkException, IOException {
    ObjectNode file = provider.fleetSettings();
    file.put("fleet", name);
    ObjectNode config = file.withObject("/config");
    // Back off instead of halting: no operator would resume the fleet, and later jobs may succeed.
    config.put("on_max_failures", "back_off");
    // Spark already limits failures per task. Queries that crash executors must not leave later queries without any.
    config.putIfAbsent("max_failures",
        IntNode.valueOf(Math.min(MAX_FAILURE_LIMIT, conf.getInt("spark.executor.maxNumFailures", MAX_FAILURE_LIMIT))));
    // One more than the number of failures that excludes a node, so that the next attempt can use another node.
    config.putIfAbsent("backoff_after", IntNode.valueOf(4));
    // Spark lets running tasks finish however long they take, and enforces any configured time limit itself.
    config.putIfAbsent("drain_timeout", TextNode.valueOf("8760h"));
    ObjectNode groupSpecs = file.putObject("groups");
    for (Group group : groups.active()) {
      groupSpecs.set(group.name(), withManualScaleDown(group.spec).put("target", group.target));
    }
    return file;
  }

  /** Called when the control API is listening. */
  void onListening(String url, Path token) {
    LOG.info("Evenkeel's dashboard is at {}, with the token in {}", url, token);
    // Expose both to the application and on the Environment page of the Spark UI.
    conf.set(URL_SETTING, url).set(TOKEN_SETTING, token.toString());
  }

  /**
   * Sets the targets of these profiles. Other profiles keep theirs. If Evenkeel is unavailable, the latest targets apply
   * when it runs again.
   */
  public CompletableFuture<Object> setTargets(Map<ResourceProfile, Integer> targets) {
    targets.forEach((profile, target) -> recordTarget(groups.getOrCreate(profile), Math.min(target, MAX_TARGET)));
    return requests.submit(() -> {
      for (ResourceProfile profile : targets.keySet()) {
        sendTarget(groups.getOrCreate(profile));
      }
      return true;
    });
  }

  private synchronized void recordTarget(Group group, int target) {
    if (target > group.target) {
      LOG.info("Raising the target of ResourceProfile Id: {} to {}", group.profile.id(), target);
    } else if (target < group.target) {
      LOG.info("Lowering the target of ResourceProfile Id: {} to {}", group.profile.id(), target);
    }
    group.target = target;
  }

  private void sendTarget(Group group) throws IOException, InterruptedException {
    // A target that was queued before a change of the settings must not create the previous pods.
    reloadIfOutdated(group);
    if (group.target == sentTargets.getOrDefault(group, 0)) {
      return;
    }
    if (group.spec != null) {
      send(group, Fleet.JSON.createObjectNode());
    } else if (!retrying.contains(group)) {
      putGroup(group);
    }
  }

  /** Returns a copy with which a lower target removes no running executor, because Spark chooses those itself. */
  private static ObjectNode withManualScaleDown(ObjectNode spec) {
    return spec.deepCopy().put("scale_down", "manual");
  }

  /** Sends the group's current target, with this definition unless it is empty. */
  private void send(Group group, ObjectNode spec) throws IOException, InterruptedException {
    ObjectNode body = spec.isEmpty() ? spec.deepCopy() : withManualScaleDown(spec);
    // The target may change while Evenkeel is unavailable, and an outdated one would create pods that Spark doesn't want.
    fleet.deliver("PUT", "/v1/groups/" + group.name(), () -> body.put("target", group.target));
    sentTargets.put(group, body.path("target").asInt());
  }

  /** Rebuilds the definition of every group, after a change of the Spark settings. */
  public void reloadGroups() {
    outdated.addAll(groups.all());
    requests.submit(() -> {
      for (Group group : groups.all()) {
        reloadIfOutdated(group);
      }
      return true;
    });
  }

  private void reloadIfOutdated(Group group) throws InterruptedException {
    if (outdated.remove(group) && group.spec != null) {
      putGroup(group);
    }
  }

  /** Builds the group's definition and sends it to Evenkeel. On failure, retries or aborts the jobs that need the profile. */
  private void putGroup(Group group) throws InterruptedException {
    try {
      ObjectNode spec = provider.group(group.profile);
      send(group, spec);
      // Record only an accepted definition: an invalid one in the fleet file would prevent every restart.
      group.spec = spec;
      group.failure = null;
      buildErrors.remove(group);
    } catch (InterruptedException e) {
      throw e;
    } catch (Exception e) { // Spark's Scala methods throw checked exceptions without declaring them.
      String failure = "Cannot create executors for resource profile " + group.profile.id() + ": " + e.getMessage();
      if (e instanceof Fleet.ApiException && group.spec != null && provider.canRetry(e)) {
        LOG.warn("The changed pod of ResourceProfile Id {} is invalid, so new executors get the previous one: {}", group.profile.id(), e.getMessage());
      } else if (e instanceof Fleet.ApiException || !provider.canRetry(e)) {
        timer.after(Duration.ZERO, () -> monitor.abort(group, failure));
      } else {
        retryLater(group, failure);
      }
    }
  }

  private void retryLater(Group group, String failure) {
    if (!failure.equals(buildErrors.put(group, failure))) {
      LOG.warn("{}; retrying", failure);
    }
    if (retrying.add(group)) {
      timer.after(Duration.ofSeconds(1), () -> requests.submit(() -> {
        retrying.remove(group);
        if (group.spec != null || group.target > 0) {
          putGroup(group);
        }
        return true;
      }));
    }
  }

  /** Aborts the jobs that need this group's executors, and later jobs until the group's failure is cleared. */
  public void abort(Group group, String reason) {
    monitor.abort(group, reason);
  }

  /** Aborts the jobs that need executors of a failed group. */
  public void abortUnschedulableJobs() {
    monitor.abortUnschedulableJobs();
  }

  /** Aborts, in the background, the jobs of groups whose executors cannot start. */
  void checkStarts() {
    timer.after(Duration.ZERO, monitor::checkStarts);
  }

  /** Called for each notice from the fleet. */
  void onNotice(JsonNode notice) {
    if (executors == null) {
      return;
    }
    noticeListeners.forEach(listener -> listener.accept(notice));
    switch (notice.path("notice").asText()) {
      case "backoff":
        groups.named(notice.path("group")).forEach(group -> group.inBackoff = notice.hasNonNull("until"));
        checkStarts();
        break;
      case "halted":
        groups.all().forEach(group -> group.inBackoff = true);
        checkStarts();
        break;
      default:
        executors.onNotice(notice);
    }
  }

  /** Called after the process has been restarted. */
  void onRestarted() {
    // The previous process may have accepted a change after the fleet file for this one was built.
    requests.submit(() -> {
      for (Group group : groups.active()) {
        send(group, group.spec);
      }
      return true;
    });
    if (executors != null) {
      executors.onRestarted();
    }
  }

  /** Called when another client has shut down the fleet, and the process will not be restarted. */
  void onTerminated(String reason) {
    for (Group group : groups.all()) {
      if (monitor == null) {
        group.failure = reason;
      } else {
        monitor.abort(group, reason);
      }
    }
  }

  /** Waits for Evenkeel to complete the shutdown, and stops all threads. */
  public void awaitExit(Duration timeout) {
    fleet.awaitExit(timeout);
    stopThreads();
  }

  /** Deletes the executors and stops everything, without waiting for them to terminate. Returns false if objects may remain. */
  public boolean deleteExecutorsAndStop(Duration timeout) {
    boolean completed = fleet.deleteExecutorsAndStop(timeout);
    stopThreads();
    return completed;
  }

  /** Stops Evenkeel and all threads, and leaves any executors as they are. */
  public void discard() {
    fleet.kill();
    stopThreads();
    conf.remove(URL_SETTING).remove(TOKEN_SETTING);
  }

  private void stopThreads() {
    requests.close();
    timer.close();
    otherTimers.forEach(Timer::close);
  }
}
