package org.apache.spark.scheduler.cluster.evenkeel.allocator;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.PodResource;
import io.fabric8.kubernetes.client.readiness.Readiness;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.spark.SecurityManager;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkException;
import org.apache.spark.deploy.k8s.KubernetesConf;
import org.apache.spark.deploy.k8s.submit.KubernetesClientUtils;
import org.apache.spark.resource.ResourceProfile;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerApplicationEnd;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.cluster.evenkeel.agent.ShuffleSupport;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.actions.Context;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.actions.Decommissioner;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.actions.Estimator;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.actions.MemoryGrowth;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.actions.PodDisruptions;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.actions.ScaleIn;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.actions.TargetFloors;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.pods.AdmittedPods;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.pods.AllocatorPods;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.pods.DecommissionSetup;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.pods.DiskLimit;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.pods.FallbackStarts;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.pods.HookAdmission;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.pods.Kubeconfig;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.pods.PodRefresher;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.pods.PodTemplate;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.reader.BlockSettings;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.reader.OptionsReader;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.report.Activity;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.report.PeakMemory;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.report.PhaseSampler;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.report.Summary;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Holding;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Options;
import org.apache.spark.scheduler.cluster.evenkeel.common.Binary;
import org.apache.spark.scheduler.cluster.evenkeel.common.ExecutorLoss;
import org.apache.spark.scheduler.cluster.evenkeel.common.ExecutorTracker;
import org.apache.spark.scheduler.cluster.evenkeel.common.FleetManager;
import org.apache.spark.scheduler.cluster.evenkeel.common.Groups;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.scheduler.cluster.evenkeel.common.Policies;
import org.apache.spark.scheduler.cluster.evenkeel.common.Scala;
import org.apache.spark.scheduler.cluster.evenkeel.internals.Backends;
import org.apache.spark.scheduler.cluster.evenkeel.internals.PodWatch;
import org.apache.spark.scheduler.cluster.evenkeel.internals.ResizePlugins;
import org.apache.spark.scheduler.cluster.k8s.KubernetesClusterSchedulerBackend;
import org.apache.spark.scheduler.cluster.k8s.KubernetesExecutorBuilder;
import org.slf4j.Logger;
import scala.Option;

/**
 * Manages the executor pods of Spark's own Kubernetes backend. This class is public only for
 * {@link dev.evenkeel.spark.Allocator}; applications should not use it.
 */
public final class PodAllocator {
  private static final Logger LOG = Loggers.of(PodAllocator.class);
  /** How long Evenkeel may take to send its delete requests. Spark's own cleanup deletes the remaining pods. */
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(2);

  private final SparkConf conf;
  private final KubernetesClient client;
  private final Option<Pod> driverPod;
  private final String name;
  private final FailureLimit failureLimit;
  private final RecoveryMode recoveryMode;
  private final Kubeconfig kubeconfig;
  private final AllocatorPods pods;
  private final FleetManager manager;
  private final TargetFloors targetFloors;
  private final AllocatorTargets targets;
  private final boolean usesClaims;
  private final Summary summary = new Summary();
  private final boolean migratesOnItsOwn;
  private final Summary.Losses losses = new Summary.Losses();
  private volatile SparkContext sc;
  private volatile ExecutorTracker executors;
  /** Both are null unless spark.evenkeel.decommission.enabled is set. */
  private volatile HookAdmission hooks;
  private volatile AdmittedPods admitted;
  /** Null without scale-in. */
  private volatile ScaleIn scaleIn;
  private volatile BackendPoller poller;
  private boolean stopping;

  /** Starts Evenkeel without executors. If this throws, nothing is left running, and Spark's allocator can take over. */
  public PodAllocator(SparkConf conf, SecurityManager security, KubernetesExecutorBuilder steps, KubernetesClient client,
      Option<Pod> driverPod) throws SparkException, IOException, InterruptedException {
    OptionChecks.validate(conf);
    OptionChecks.apply(conf, OptionChecks.ofRunningSpark()).forEach(LOG::warn);
    migratesOnItsOwn = DecommissionSetup.migratesOnItsOwn(conf);
    DecommissionSetup.configureDriver(conf);
    ResizePlugins.checkAbsent(conf);
    if (!conf.getBoolean(PodWatch.WATCHER, true)) {
      throw new SparkException(PodWatch.WATCHER + " is false, but Evenkeel has to watch pods");
    }
    Backends.check(); // Fail while a hand-over is possible.
    this.conf = conf;
    this.client = client;
    this.driverPod = driverPod;
    // Both steps are slow in a cold JVM, so run them while Spark builds the pod.
    FutureTask<?> binary = inBackground("evenkeel-unpack", () -> Binary.find(conf));
    if (driverPod.isEmpty()) {
      // Without a driver pod, the client's first request would be for the ConfigMap, which the executors wait for.
      String configMap = KubernetesClientUtils.configMapNameExecutor();
      inBackground("evenkeel-connect", () -> client.configMaps().withName(configMap).get());
    }
    name = FleetManager.uniqueName(conf.get("spark.app.name"));
    failureLimit = new FailureLimit(conf);
    recoveryMode = new RecoveryMode(conf);
    // In client mode, the backend would generate the id later. It uses this setting instead if present.
    conf.setIfMissing("spark.app.id", KubernetesConf.getKubernetesAppId());
    kubeconfig = new Kubeconfig(conf, client.getConfiguration());
    FleetManager started = null;
    try {
      pods = new AllocatorPods(conf, new PodTemplate.Builder(conf, security, steps, client, driverPod), kubeconfig.environment);
      ObjectNode defaultGroup = pods.defaultGroup();
      usesClaims = defaultGroup.has("claims");
      await(binary);
      started = new FleetManager(conf, name, pods);
      started.start(defaultGroup);
    } catch (Exception | LinkageError e) {
      if (started != null) {
        started.discard();
      }
      kubeconfig.close();
      throw e;
    }
    manager = started;
    targetFloors = new TargetFloors(manager);
    targets = new AllocatorTargets(manager, targetFloors);
    pods.memory.reserveStageAttempts();
    // This can't be undone, so the decision to hand over cannot wait until start().
    PodWatch.disable(conf);
  }

  private static <T> FutureTask<T> inBackground(String name, Callable<T> task) {
    FutureTask<T> result = new FutureTask<>(task);
    Thread thread = new Thread(result, name);
    thread.setDaemon(true);
    thread.start();
    return result;
  }

  private static void await(FutureTask<?> task) throws SparkException, InterruptedException {
    try {
      task.get();
    } catch (ExecutionException e) {
      throw new SparkException(e.getCause().getMessage(), e.getCause());
    }
  }

  /** Describes the fleet for the log. */
  @Override
  public String toString() {
    return "fleet " + name + ", dashboard at " + conf.get(FleetManager.URL_SETTING);
  }

  /** Connects the fleet to the backend. */
  public void start(KubernetesClusterSchedulerBackend backend) {
    TaskSchedulerImpl scheduler = Backends.scheduler(backend);
    sc = scheduler.sc();
    PodWatch.restoreSettings(conf);
    PhaseSampler phases = new PhaseSampler(manager, backend);
    summary.add(phases::lines);
    long graceMs = 1000 * pods.ownGraceSeconds();
    Activity activity = new Activity(sc, phases::meanStartupMs, () -> admitted != null && admitted.haveSidecars() ? graceMs : 0);
    sc.addSparkListener(activity);
    summary.add(losses::lines);
    summary.add(phases::queueLines);
    executors = manager.attach(backend, scheduler, backend::doRemoveExecutor, this::onLoss);
    poller = new BackendPoller(conf, backend, executors, this::onRegistered, manager.timer);
    failureLimit.attach(sc);
    PodRefresher.start(conf, pods, manager);
    startLoop(backend, activity);
    PeakMemory peaks = new PeakMemory(manager.groups, pods.memory.errors::hasExecutorErrors);
    sc.addSparkListener(peaks);
    summary.add(peaks::lines);
    if (AllocatorPods.keepsPods(conf)) {
      // SparkContext.stop waits for its listeners, but not for the timer. The timer covers a dropped event.
      sc.listenerBus().addToManagementQueue(new SparkListener() {
        @Override
        public void onApplicationEnd(SparkListenerApplicationEnd end) {
          onContextStopped();
        }
      });
    }
    awaitDriverPod();
    // Up to Spark 4.2, the backend sets the first target before it creates the ConfigMap that the pods mount. Hold all
    // requests until the backend has started, which is when the SparkContext gets its id.
    manager.requests.submit(() -> {
      while (sc.applicationId() == null && !sc.isStopped()) {
        Thread.sleep(5);
      }
      return true;
    });
    if (hooks != null) {
      hooks.start();
    }
  }

  /** Connects the planners of the options that are on. */
  private void startLoop(KubernetesClusterSchedulerBackend backend, Activity activity) {
    Policies policies = new Policies(conf);
    ControlLoop loop = new ControlLoop(manager.newTimer("evenkeel-loop"), sc::isStopped);
    Supplier<Context> newContext = () -> new Context(backend, manager, executors, targetFloors, options(), this::diskLimit, loop::wake);
    Context context = policies.decommissions || pods.memory.isEnabled() ? newContext.get() : null;
    Decommissioner decommissioner = null;
    if (policies.decommissions) {
      hooks = new HookAdmission(conf, client, pods, manager);
      admitted = new AdmittedPods(conf, manager.timer, this::pod, executors::dismiss);
      sc.addSparkListener(admitted);
      decommissioner = new Decommissioner(context, admitted, policies.reroutes);
      summary.add(decommissioner::lines);
      losses.includeTerminating(decommissioner::countTerminating);
    }
    pods.fallback.report(manager, summary);
    if (pods.fallback.isConfigured()) {
      new FallbackStarts(pods.fallback, manager, executors, this::listPods).start();
    }
    executors.setDisruptionHandler(new PodDisruptions(conf, executors, decommissioner, manager.timer, id -> pod(id).get())::onDisrupted);
    MemoryGrowth growth = pods.memory.isEnabled() ? new MemoryGrowth(context, pods) : null;
    if (growth != null) {
      summary.add(growth::lines);
    }
    if (context != null) {
      // A task that runs out of memory on a leaving executor needs a larger one too, so growth comes first.
      context.interceptResults(growth, decommissioner);
    }
    scaleIn = policies.scalesIn ? new ScaleIn(context, activity, poller::poll) : null;
    Estimator estimator = policies.scalesIn ? null : new Estimator(context == null ? newContext : () -> context, activity);
    summary.add(activity::lines);
    if (estimator != null) {
      summary.add(estimator::lines);
    }
    loop.start(() -> {
      if (sc.isStopped()) {
        onContextStopped();
      } else {
        poller.poll();
        manager.abortUnschedulableJobs();
        activity.sample();
        if (estimator != null) {
          estimator.tick();
        }
      }
    }, context, growth, decommissioner, scaleIn);
  }

  private Options options() {
    Options.Builder options = OptionsReader.read(conf);
    options.movesObjects = new Policies(conf).movesObjects;
    options.migratesAll = new Policies(conf).decommissions && new BlockSettings(conf, ShuffleSupport.of(sc.env())).migratesAll();
    options.migratesOnItsOwn = migratesOnItsOwn;
    options.sparkKeepsTasks |= pods.hasOwnHook();
    options.fallbackDelayMs = pods.fallback.delay().toMillis();
    return options.build();
  }

  private long diskLimit(int profile) {
    Groups.Group group = manager.groups.get(profile);
    long admittedLimit = admitted == null ? Holding.UNLIMITED : admitted.storageLimit(profile);
    return group == null || group.spec == null ? Holding.UNLIMITED : DiskLimit.of(group.spec.at("/template/spec"), admittedLimit);
  }

  private PodResource pod(String executor) {
    return client.pods().inNamespace(conf.get("spark.kubernetes.namespace", "default")).withName(pods.podNamePrefix() + executor);
  }

  private List<Pod> listPods() {
    return client.pods().inNamespace(conf.get("spark.kubernetes.namespace", "default")).withLabel("evenkeel.dev/fleet", name).list().getItems();
  }

  /** As in Spark, waits briefly for the driver's pod to become ready: executors cannot resolve its DNS name before that. */
  private void awaitDriverPod() {
    if (driverPod.isEmpty() || conf.getBoolean("spark.kubernetes.driver.service.publishNotReadyAddresses", false)
        || Readiness.isPodReady(driverPod.get())) {
      return;
    }
    try {
      client.pods().resource(driverPod.get())
          .waitUntilReady(conf.getTimeAsSeconds("spark.kubernetes.allocation.driver.readinessTimeout", "1s"), TimeUnit.SECONDS);
    } catch (RuntimeException e) {
      LOG.warn("The driver's pod is not ready, so executors may fail to connect: {}", e.getMessage());
    }
  }

  /** Sets the number of executors of each profile. */
  public void setTargets(scala.collection.immutable.Map<ResourceProfile, Object> totals) {
    Map<ResourceProfile, Integer> counts = new HashMap<>();
    Scala.toMap(totals).forEach((profile, total) -> counts.put(profile, (Integer) total));
    targets.set(counts, () -> {
      if (poller != null) {
        poller.poll();
      }
    });
  }

  /** Returns whether the executor must not register, because its pod is gone. */
  public boolean isDeleted(String id) {
    return executors != null && executors.isLost(id);
  }

  private void onRegistered() {
    failureLimit.onRegistered();
    pods.fallback.onRegistered();
  }

  private void onLoss(String id, ExecutorLoss loss) {
    losses.add(loss);
    if (!loss.isRescued() && (hooks == null || !hooks.excuses(loss)) && !pods.fallback.excuses(loss, manager) && !isOptionalStart(loss)) {
      failureLimit.onLoss(loss, () -> executors.missing(targetFloors::requested));
    }
    if (admitted != null && !loss.hadRegistered && loss.isFailure) {
      admitted.limitTermination(id);
    }
    recoveryMode.afterLoss(manager, executors);
  }

  /** Returns whether a start has failed that only scale-in made necessary, and that the application can do without. */
  private boolean isOptionalStart(ExecutorLoss loss) {
    return !loss.hadRegistered && scaleIn != null && scaleIn.hasVacancies() && executors.missing(profile -> 1) == 0;
  }

  /**
   * Stops replacing executors, because Spark asks them to exit before it calls {@link #stop}. With
   * deleteOnTermination=false, Spark never calls that method, so the fleet ends here.
   */
  private synchronized void onContextStopped() {
    if (stopping) {
      return;
    }
    stopping = true;
    summary.log();
    if (AllocatorPods.keepsPods(conf)) {
      manager.discard();
      kubeconfig.close();
    } else {
      clearTargets();
    }
  }

  private void clearTargets() {
    Map<ResourceProfile, Integer> zeros = new HashMap<>();
    manager.groups.active().forEach(group -> zeros.put(group.profile, 0));
    manager.setTargets(zeros);
  }

  /** Deletes all executors and stops Evenkeel. As in Spark, does not wait for pods to terminate. Returns false if pods may remain. */
  public boolean stop() {
    summary.log();
    if (admitted != null) {
      clearTargets();
      // If this fails or takes too long, the regular deletion below removes the pods.
      var terminating = admitted.limitTerminations(this::listPods);
      manager.requests.submit(() -> {
        admitted.deleteStarting(manager.call("GET", "/v1/executors", null)).get();
        return terminating.get();
      }).exceptionally(error -> null).join();
    }
    boolean completed = manager.deleteExecutorsAndStop(SHUTDOWN_TIMEOUT);
    kubeconfig.close();
    if (!completed && usesClaims) {
      deleteClaims();
    }
    return completed;
  }

  /**
   * Spark deletes only claims that the driver owns, and leaves the others to their pods. Evenkeel's claims never belong to a
   * pod. They are deleted one by one, because not every Role allows deletecollection.
   */
  private void deleteClaims() {
    try {
      for (var claim : client.persistentVolumeClaims().withLabel("evenkeel.dev/fleet", name).list().getItems()) {
        if (!claim.isMarkedForDeletion()) {
          client.persistentVolumeClaims().resource(claim).delete();
        }
      }
    } catch (RuntimeException e) {
      LOG.warn("Failed to delete the executors' claims: {}", e.getMessage());
    }
  }
}
