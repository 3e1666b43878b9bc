import com.fasterxml.jackson.databind.JsonNode;
import java.util.Map;
import java.util.Random;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.spark.SparkContext;
import org.apache.spark.executor.TaskMetrics;
import org.apache.spark.rpc.RpcAddress;
import org.apache.spark.rpc.RpcEndpointRef;
import org.apache.spark.rpc.RpcEnv;
import org.apache.spark.rpc.netty.Dispatcher;
import org.apache.spark.rpc.netty.RemoteProcessDisconnected;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.TaskSetManager;
import org.apache.spark.util.ThreadUtils;
import scala.concurrent.Future;

/**
 * The scripted executors share one thread, on which all their state changes, and one connection to
 * the driver. An RpcEnv for each executor would need several thousand threads.
 */
final class ScriptedCluster {
  final SparkContext sc;
  final TaskSchedulerImpl scheduler;
  final JsonNode workload;
  final Counts counts = new Counts();
  final Random random = new Random(1);
  final Map<String, ScriptedExecutor> executors = new ConcurrentHashMap<>();

  /** The last stage of each running job, by the job's property {@link Driver#JOB}. */
  final Map<String, ScriptedStage> jobs = new ConcurrentHashMap<>();

  /** The accumulators that the tasks of each task set report. */
  final Map<TaskSetManager, TaskMetrics> metrics = new WeakHashMap<>();

  // These messages cross the socket, so that the driver pays for their serialization.
  final RpcEndpointRef statuses;
  final RpcEndpointRef heartbeats;
  final RpcEndpointRef locations;

  /** Null if the application has no agents. */
  final RpcEndpointRef agents;

  // Registrations contain a reference to the executor, which can't be serialized.
  final RpcEndpointRef registrations;
  final RpcEndpointRef blockMaster;

  /** The first error of the executors' thread. */
  volatile Throwable error;

  private final Dispatcher dispatcher;
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(task -> new Thread(task, "rig-executors"));

  ScriptedCluster(SparkContext sc, JsonNode workload) throws ReflectiveOperationException {
    this.sc = sc;
    this.workload = workload;
    scheduler = (TaskSchedulerImpl) sc.taskScheduler();
    RpcEnv local = sc.env().rpcEnv();
    RpcEnv remote =
        RpcEnv.create(
            "executors",
            "127.0.0.1",
            "127.0.0.1",
            -1,
            sc.conf(),
            sc.env().securityManager(),
            1,
            true);
    dispatcher = (Dispatcher) Driver.field(local, "dispatcher");
    statuses = remote.setupEndpointRef(local.address(), "CoarseGrainedScheduler");
    heartbeats = remote.setupEndpointRef(local.address(), "HeartbeatReceiver");
    locations = remote.setupEndpointRef(local.address(), "MapOutputTracker");
    agents =
        ScriptedAgent.isConfigured(sc.conf())
            ? remote.setupEndpointRef(local.address(), ScriptedAgent.ENDPOINT)
            : null;
    registrations = local.setupEndpointRef(local.address(), "CoarseGrainedScheduler");
    blockMaster = local.setupEndpointRef(local.address(), "BlockManagerMaster");
  }

  /** Runs the action on the executors' thread. */
  void after(long delayMs, Runnable action) {
    long dueNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(delayMs);
    thread.schedule(
        () -> {
          counts.max("rig lag s", (System.nanoTime() - dueNs) / 1e9);
          try {
            action.run();
          } catch (Throwable e) {
            e.printStackTrace();
            error = error == null ? e : error;
          }
        },
        delayMs,
        TimeUnit.MILLISECONDS);
  }

  /** Runs the action on the executors' thread, and waits for it. */
  void call(Runnable action) {
    CompletableFuture.runAsync(action, thread).join();
  }

  /** Passes the reply to the executors' thread. The reply is null if the request has failed. */
  @SuppressWarnings("unchecked")
  void ask(RpcEndpointRef endpoint, Object message, Consumer<Object> onReply) {
    Future<Object> request = endpoint.ask(message, ExecutorBackend.ANY);
    request.onComplete(
        result -> {
          if (result.isFailure()) {
            counts.add("failed requests", 1);
          }
          after(0, () -> onReply.accept(result.isSuccess() ? result.get() : null));
          return null;
        },
        ThreadUtils.sameThread());
  }

  /** Ends the executor, and notifies the driver as a closed connection does. */
  void disconnect(String id) {
    ScriptedExecutor executor = executors.remove(id);
    if (executor != null) {
      executor.hasExited = true;
      counts.add("lost blocks", executor.storage.blocks());
      RpcAddress address = executor.endpoint.address();
      dispatcher.postToAll(new RemoteProcessDisconnected(address));
    }
  }

  int runningTasks() {
    return executors.values().stream().mapToInt(executor -> executor.tasks.size()).sum();
  }
}
