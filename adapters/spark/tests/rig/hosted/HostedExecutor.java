import java.nio.ByteBuffer;
import org.apache.spark.SparkEnv;
import org.apache.spark.TaskState;
import org.apache.spark.rpc.RpcEndpoint;
import org.apache.spark.rpc.RpcEnv;
import org.apache.spark.scheduler.DirectTaskResult;
import org.apache.spark.scheduler.TaskDescription;
import org.apache.spark.scheduler.cluster.CoarseGrainedClusterMessages;
import scala.PartialFunction;
import scala.runtime.AbstractPartialFunction;
import scala.runtime.BoxedUnit;

/** An executor that has its own connection to the driver, and holds each task until the test finishes it. */
@SuppressWarnings({"rawtypes", "unchecked"}) // The Scala types differ between Spark versions.
final class HostedExecutor extends ExecutorBackend implements RpcEndpoint {
  private final RpcEnv env;

  HostedExecutor(String id, String node) {
    super(id, node);
    SparkEnv driver = SparkEnv.get();
    env = RpcEnv.create("executor-" + id, "127.0.0.1", "127.0.0.1", -1, driver.conf(), driver.securityManager(), 1, true);
  }

  /** Throws if the driver rejects the executor. */
  void register() {
    scheduler = env.setupEndpointRef(SparkEnv.get().rpcEnv().address(), "CoarseGrainedScheduler");
    heartbeats = env.setupEndpointRef(SparkEnv.get().rpcEnv().address(), "HeartbeatReceiver");
    scheduler.askSync(registration(env.setupEndpoint("Executor", this), 1), ANY);
    Driver.emit("registered", id);
    scheduler.send(new CoarseGrainedClusterMessages.LaunchedExecutor(id));
  }

  /** Does what the signal of the preStop script causes. Throws if the driver refuses, which would make a real executor exit. */
  void decommissionSelf() {
    if (!(Boolean) scheduler.askSync(new CoarseGrainedClusterMessages.ExecutorDecommissioning(id), ANY)) {
      throw new IllegalStateException("the driver has refused the decommissioning");
    }
  }

  void finish(long task) {
    end(task, TaskState.FINISHED(), serialize(new DirectTaskResult(serialize(1L), EMPTY, new long[0])));
  }

  @Override
  public RpcEnv rpcEnv() {
    return env;
  }

  @Override
  public PartialFunction<Object, BoxedUnit> receive() {
    return new AbstractPartialFunction<Object, BoxedUnit>() {
      @Override
      public boolean isDefinedAt(Object message) {
        return true;
      }

      @Override
      public BoxedUnit apply(Object message) {
        onMessage(message);
        return BoxedUnit.UNIT;
      }
    };
  }

  @Override
  void onLaunched(TaskDescription task) {
    // Spark doesn't charge a task that is still launching, so wait until the driver has processed the update.
    scheduler.askSync(new CoarseGrainedClusterMessages.IsExecutorAlive(id), ANY);
    Driver.emit("task", task.properties().getProperty(Driver.JOB), task.taskId(), id);
  }

  @Override
  void onKill(CoarseGrainedClusterMessages.KillTask request) {
    end(request.taskId(), TaskState.KILLED(), ByteBuffer.allocate(0));
  }

  @Override
  void onStopRequest() {
    Driver.emit("exiting", id, 0);
  }
}
