package org.apache.spark.scheduler.cluster.evenkeel.internals;

import static org.apache.spark.scheduler.cluster.evenkeel.internals.BlockManagerEndpoints.ANY;
import static org.apache.spark.scheduler.cluster.evenkeel.internals.BlockManagerEndpoints.lookUp;
import static org.apache.spark.scheduler.cluster.evenkeel.internals.BlockManagerEndpoints.whenDone;

import java.util.concurrent.TimeUnit;
import org.apache.spark.SparkContext;
import org.apache.spark.rpc.RpcTimeout;
import org.apache.spark.storage.BlockManagerMaster;
import org.apache.spark.storage.BlockManagerMessages;
import org.apache.spark.storage.TestBlockId;
import scala.concurrent.duration.FiniteDuration;

/**
 * Sends private messages to the executors' block managers. Spark's public path starts a migration
 * only together with the executor's exit, which comes too early for the tasks that read from it.
 */
@Patch(neededBy = Patch.Feature.DECOMMISSION, sparkIssue = "SPARK-44635")
public final class BlockManagers {
  private static final RpcTimeout LAST_REQUEST_TIMEOUT =
      new RpcTimeout(new FiniteDuration(2, TimeUnit.SECONDS), "Evenkeel");

  private final SparkContext sc;
  private final BlockManagerMaster master;

  public BlockManagers(SparkContext sc) {
    this.sc = sc;
    this.master = sc.env().blockManager().master();
  }

  /** Starts the migration. The executor does not exit when it has finished. */
  public void migrate(String executor) {
    var request = BlockManagerMessages.DecommissionBlockManager$.MODULE$;
    lookUp(sc, executor, found -> found.ifPresent(endpoint -> endpoint.ask(request, ANY)));
  }

  /**
   * Stops the driver's requests to the executor's block manager, and calls {@code then} on any
   * thread once the earlier ones have arrived. A request that reaches an exiting executor fails its
   * caller, such as a blocking {@code unpersist}.
   */
  public void unregister(String executor, Runnable then) {
    lookUp(
        sc,
        executor,
        endpoint -> {
          if (endpoint.isEmpty()) {
            then.run();
            return;
          }
          var removal = new BlockManagerMessages.RemoveExecutor(executor);
          // Requests arrive in order, so the reply to this one is the last.
          var last = new BlockManagerMessages.GetBlockStatus(new TestBlockId("evenkeel"), true);
          whenDone(
              master.driverEndpoint().ask(removal, ANY),
              removed ->
                  whenDone(
                      endpoint.get().ask(last, LAST_REQUEST_TIMEOUT, ANY), reply -> then.run()));
        });
  }
}
