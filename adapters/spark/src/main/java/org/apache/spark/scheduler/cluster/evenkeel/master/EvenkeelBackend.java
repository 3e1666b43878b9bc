package org.apache.spark.scheduler.cluster.evenkeel.master;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkException;
import org.apache.spark.deploy.security.HadoopDelegationTokenManager;
import org.apache.spark.launcher.SparkAppHandle;
import org.apache.spark.resource.ResourceProfile;
import org.apache.spark.rpc.RpcAddress;
import org.apache.spark.rpc.RpcCallContext;
import org.apache.spark.scheduler.ExecutorDecommission;
import org.apache.spark.scheduler.ExecutorExited;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.cluster.CoarseGrainedClusterMessages.RegisterExecutor;
import org.apache.spark.scheduler.cluster.CoarseGrainedSchedulerBackend;
import org.apache.spark.scheduler.cluster.SchedulerBackendUtils;
import org.apache.spark.scheduler.cluster.evenkeel.common.Binary;
import org.apache.spark.scheduler.cluster.evenkeel.common.ExecutorProvider;
import org.apache.spark.scheduler.cluster.evenkeel.common.ExecutorTracker;
import org.apache.spark.scheduler.cluster.evenkeel.common.FleetManager;
import org.apache.spark.scheduler.cluster.evenkeel.common.Groups;
import org.apache.spark.scheduler.cluster.evenkeel.common.Groups.Group;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.scheduler.cluster.evenkeel.common.Scala;
import org.apache.spark.scheduler.cluster.evenkeel.common.Settings;
import org.apache.spark.scheduler.cluster.evenkeel.internals.Fields;
import org.slf4j.Logger;
import scala.Function1;
import scala.Option;
import scala.PartialFunction;
import scala.collection.immutable.Seq;
import scala.concurrent.Future;
import scala.jdk.javaapi.FutureConverters;
import scala.runtime.AbstractPartialFunction;
import scala.runtime.BoxedUnit;

/** The scheduler backend for {@code spark+evenkeel://} master URLs. It requires Spark 4. */
public final class EvenkeelBackend extends CoarseGrainedSchedulerBackend {
  /** The scheme starts with "spark" because spark-submit would reject the master URL otherwise. */
  public static final String SCHEME = "spark+evenkeel://";
  private static final Logger LOG = Loggers.of(EvenkeelBackend.class);
  /** How long to wait for the exit status of an executor that has disconnected. */
  private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(5);

  private final TaskSchedulerImpl scheduler;
  private final SparkContext sc;
  private final String masterLocation;
  private final String application;
  private final LauncherHandle handle;
  private final AtomicBoolean stopping = new AtomicBoolean();
  private int initialExecutors;
  private ExecutorProvider provider;
  private Capacity capacity;
  private volatile FleetManager manager;
  private volatile ExecutorTracker executors;

  public EvenkeelBackend(TaskSchedulerImpl scheduler, SparkContext sc, String masterLocation) {
    super(scheduler, sc.env().rpcEnv());
    this.scheduler = scheduler;
    this.sc = sc;
    this.handle = new LauncherHandle(sc);
    this.masterLocation = masterLocation;
    this.application = FleetManager.uniqueName(sc.appName());
  }

  @Override
  public String applicationId() {
    return application;
  }

  @Override
  public void start() {
    super.start();
    // Unlike the allocator, a master only warns about unknown settings.
    Settings.unknown(conf()).forEach(key -> LOG.warn("Ignoring the unknown setting {}", key));
    try {
      Path dir = FleetManager.createDir();
      String binary = Binary.find(conf());
      provider = createProvider(new Launch(sc, application), dir, binary);
      enableStageLevelScheduling();
      manager = new FleetManager(conf(), application, provider);
      manager.start(provider.group(sc.resourceProfileManager().defaultResourceProfile()));
    } catch (SparkException | IOException | InterruptedException e) {
      throw sneakyThrow(e);
    }
    executors = manager.attach(this, scheduler, this::removeExecutor, (id, loss) -> {});
    LogServlet.attach(sc, this::logFile, executors::lossDescription);
    if (provider instanceof PoolExecutors) {
      manager.timer.every(PoolQueue.POLL_INTERVAL, new PoolQueue(conf(), manager, () -> getExecutorIds().size())::poll);
    }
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
    switch (parts.length > 1 ? parts[0] + "/" : parts[0]) {
      case "process":
        return new ProcessExecutors(launch, dir);
      case "pool/":
        return new PoolExecutors(launch, dir, binary, parts[1]);
      default:
        throw new SparkException("Unknown master URL " + SCHEME + masterLocation
            + ": use spark+evenkeel://process for local processes, or spark+evenkeel://pool/NAME for a pool."
            + " For pods, use a k8s:// master and set spark.kubernetes.allocation.pods.allocator=dev.evenkeel.spark.Allocator");
    }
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
      Fields.set(sc.resourceProfileManager(), "isStandaloneOrLocalCluster", true);
    } catch (ReflectiveOperationException | RuntimeException e) {
      LOG.info("Cannot enable stage-level scheduling on this version of Spark: {}", e.toString());
    }
  }

  private Path logFile(String id) {
    String executor = executors.evenkeelId(id);
    return executor == null ? null : provider.logFile(executor);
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
    Group group = manager.groups.get(Groups.DEFAULT_PROFILE);
    if (group != null && group.failure != null) {
      throw sneakyThrow(new SparkException(group.failure));
    }
    return super.isReady();
  }

  @Override
  public Future<Object> doRequestTotalExecutors(scala.collection.immutable.Map<ResourceProfile, Object> totals) {
    return FutureConverters.asScala(manager.setTargets(capacity.limit(Scala.toMap(totals))));
  }

  @Override
  public Future<Object> doKillExecutors(Seq<String> executorIds) {
    List<String> ids = Scala.toList(executorIds);
    for (String id : ids) {
      // Spark also calls this method to replace an executor whose heartbeats timed out, and would then count the loss
      // against its tasks. Like the Kubernetes backend, report the loss first as not caused by the application: usually
      // the node is gone.
      if (!executorsPendingToRemove().get(id).contains(true)) {
        removeExecutor(id, new ExecutorExited(-1, false, "Evenkeel: executor replaced after a heartbeat timeout or on request"));
      }
    }
    return FutureConverters.asScala(executors.kill(ids));
  }

  @Override
  public boolean isExecutorExcluded(String id, String host) {
    return executors.isLost(id) || super.isExecutorExcluded(id, host);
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
          if (message instanceof RegisterExecutor && executors.isRegistered(((RegisterExecutor) message).executorId())) {
            provider.onRegistered();
            executors.onRegistered(List.of(((RegisterExecutor) message).executorId()));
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
        executors.reportDrained(id);
      } else if (disableExecutor(id)) {
        executors.onDisconnected(id, EXIT_TIMEOUT);
      }
    }
  }

  @Override
  public void reviveOffers() {
    super.reviveOffers();
    if (executors != null) {
      manager.abortUnschedulableJobs();
    }
  }

  @Override
  public void stop() {
    if (!stopping.compareAndSet(false, true)) {
      return;
    }
    if (manager != null) {
      manager.fleet.beginShutdown();
    }
    try {
      super.stop();
    } finally {
      if (manager != null) {
        manager.awaitExit(Duration.ofMinutes(1));
      }
      handle.reportFinalState(SparkAppHandle.State.FINISHED);
    }
  }
}
