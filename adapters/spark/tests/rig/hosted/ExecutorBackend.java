import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.spark.ExceptionFailure;
import org.apache.spark.Heartbeat;
import org.apache.spark.SparkEnv;
import org.apache.spark.TaskState;
import org.apache.spark.rpc.RpcEndpointRef;
import org.apache.spark.scheduler.TaskDescription;
import org.apache.spark.scheduler.cluster.CoarseGrainedClusterMessages;
import org.apache.spark.storage.BlockManagerId;
import org.apache.spark.util.SerializableBuffer;
import scala.Enumeration;
import scala.Option;
import scala.Tuple2;
import scala.reflect.ClassTag;

/**
 * The protocol of CoarseGrainedExecutorBackend, for an executor without a JVM of its own. A
 * subclass connects to the driver, and decides when and how each task ends.
 */
@SuppressWarnings({"rawtypes", "unchecked"}) // The Scala types differ between Spark versions.
abstract class ExecutorBackend {
  static final ClassTag ANY = scala.reflect.ClassTag$.MODULE$.AnyRef();
  static final scala.collection.immutable.List EMPTY = scala.collection.immutable.Nil$.MODULE$;

  // The number of CPUs is an int or a BigDecimal, depending on the Spark version.
  private static final Method CPUS = cpusMethod();
  private static final Constructor<?> STATUS_UPDATE =
      CoarseGrainedClusterMessages.StatusUpdate.class.getConstructors()[0];

  final String id;
  final BlockManagerId blockManager;
  final Map<Long, TaskDescription> tasks = new ConcurrentHashMap<>();
  RpcEndpointRef scheduler;
  RpcEndpointRef heartbeats;

  ExecutorBackend(String id, String host) {
    this.id = id;
    blockManager = BlockManagerId.apply(id, host, 1, Option.empty());
  }

  /** Called after the task has been reported as running. */
  abstract void onLaunched(TaskDescription task);

  abstract void onKill(CoarseGrainedClusterMessages.KillTask request);

  abstract void onStopRequest();

  final Object registration(RpcEndpointRef self, int cores) {
    scala.collection.immutable.Map none = Driver.emptyMap();
    return new CoarseGrainedClusterMessages.RegisterExecutor(
        id, self, blockManager.host(), cores, none, none, none, 0);
  }

  final void sendHeartbeat() {
    heartbeats.ask(
        new Heartbeat(id, new Tuple2[0], blockManager, new scala.collection.mutable.HashMap()),
        ANY);
  }

  final void onMessage(Object message) {
    if (message instanceof CoarseGrainedClusterMessages.LaunchTask) {
      TaskDescription task =
          TaskDescription.decode(
              ((CoarseGrainedClusterMessages.LaunchTask) message).data().value());
      tasks.put(task.taskId(), task);
      report(task, TaskState.RUNNING(), ByteBuffer.allocate(0));
      onLaunched(task);
    } else if (message instanceof CoarseGrainedClusterMessages.KillTask) {
      onKill((CoarseGrainedClusterMessages.KillTask) message);
    } else if (message instanceof CoarseGrainedClusterMessages.StopExecutor$) {
      onStopRequest();
    }
  }

  final void fail(long task, Throwable error) {
    end(task, TaskState.FAILED(), serialize(new ExceptionFailure(error, EMPTY)));
  }

  /** Does nothing if the task has already ended. */
  final void end(long task, Enumeration.Value state, ByteBuffer result) {
    TaskDescription description = tasks.remove(task);
    if (description != null) {
      report(description, state, result);
    }
  }

  static ByteBuffer serialize(Object value) {
    return SparkEnv.get().closureSerializer().newInstance().serialize(value, ANY);
  }

  private void report(TaskDescription task, Enumeration.Value state, ByteBuffer data) {
    try {
      scheduler.send(
          STATUS_UPDATE.newInstance(
              id,
              task.taskId(),
              state,
              new SerializableBuffer(data),
              CPUS.invoke(task),
              task.resources()));
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  private static Method cpusMethod() {
    try {
      return TaskDescription.class.getMethod("cpus");
    } catch (NoSuchMethodException e) {
      throw new IllegalStateException(e);
    }
  }
}
