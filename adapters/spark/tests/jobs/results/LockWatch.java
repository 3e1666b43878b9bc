import org.apache.spark.SparkContext;
import org.apache.spark.rpc.RpcTimeout;
import org.apache.spark.scheduler.cluster.evenkeel.internals.ForwardingEndpointRef;
import org.apache.spark.storage.BlockManagerMaster;
import scala.concurrent.Future;
import scala.reflect.ClassTag;

/**
 * Logs each wait for the block manager master under the scheduler's lock. Such a wait deadlocks
 * only if an executor registers again at that moment, which a test can't arrange.
 */
@SuppressWarnings("serial") // The reference never leaves the driver.
final class LockWatch extends ForwardingEndpointRef {
  private final Object scheduler;

  private LockWatch(SparkContext sc, BlockManagerMaster master) {
    super(sc.conf(), master.driverEndpoint());
    scheduler = sc.taskScheduler();
  }

  static void install(SparkContext sc) {
    BlockManagerMaster master = sc.env().blockManager().master();
    master.driverEndpoint_$eq(new LockWatch(sc, master));
  }

  @Override
  public <T> Future<T> ask(Object message, RpcTimeout timeout, ClassTag<T> type) {
    return endpoint.ask(message, timeout, type);
  }

  @Override
  public <T> T askSync(Object message, RpcTimeout timeout, ClassTag<T> type) {
    if (Thread.holdsLock(scheduler)) {
      new Exception("Waiting under the scheduler lock for " + message).printStackTrace();
    }
    return endpoint.askSync(message, timeout, type);
  }
}
