package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.util.function.Predicate;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkContext;
import org.apache.spark.rpc.RpcEndpointRef;
import org.apache.spark.rpc.RpcTimeout;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.storage.BlockManagerMaster;
import org.apache.spark.storage.BlockManagerMessages.BlockManagerHeartbeat;
import org.apache.spark.util.ThreadUtils;
import org.slf4j.Logger;
import scala.concurrent.Future;
import scala.reflect.ClassTag;

/**
 * Accepts the heartbeats of an executor between {@link BlockManagers#unregister} and its shutdown.
 * Spark would ask it to register again and then refuse that, which ends the executor with an error.
 */
@SuppressWarnings("serial") // The reference never leaves the driver.
@Patch(neededBy = Patch.Feature.DECOMMISSION, sparkIssue = "SPARK-41360", isOptional = true)
public final class LastHeartbeats extends ForwardingEndpointRef {
  private static final Logger LOG = Loggers.of(LastHeartbeats.class);

  private final Predicate<String> isUnregistered;

  LastHeartbeats(SparkConf conf, RpcEndpointRef endpoint, Predicate<String> isUnregistered) {
    super(conf, endpoint);
    this.isUnregistered = isUnregistered;
  }

  public static void install(SparkContext sc, Predicate<String> isUnregistered) {
    BlockManagerMaster master = sc.env().blockManager().master();
    try {
      master.driverHeartbeatEndPoint_$eq(
          new LastHeartbeats(sc.conf(), master.driverHeartbeatEndPoint(), isUnregistered));
    } catch (LinkageError e) {
      LOG.warn(
          "A decommissioned executor may exit with an error, because this build of Spark differs from Apache's: {}",
          e.toString());
    }
  }

  @Override
  @SuppressWarnings("unchecked")
  public <T> Future<T> ask(Object message, RpcTimeout timeout, ClassTag<T> type) {
    Future<T> reply = endpoint.ask(message, timeout, type);
    if (!(message instanceof BlockManagerHeartbeat)) {
      return reply;
    }
    String executor = ((BlockManagerHeartbeat) message).blockManagerId().executorId();
    // The executor may be unregistered while the request is queued, so the check follows the reply.
    return reply.map(
        isKnown -> isUnregistered.test(executor) ? (T) Boolean.TRUE : isKnown,
        ThreadUtils.sameThread());
  }
}
