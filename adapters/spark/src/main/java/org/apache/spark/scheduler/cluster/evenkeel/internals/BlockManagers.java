package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.spark.SparkContext;
import org.apache.spark.rpc.RpcEndpointRef;
import org.apache.spark.rpc.RpcTimeout;
import org.apache.spark.storage.BlockManagerMaster;
import org.apache.spark.storage.BlockManagerMessages;
import org.apache.spark.storage.TestBlockId;
import org.apache.spark.util.ThreadUtils;
import scala.Option;
import scala.concurrent.duration.FiniteDuration;
import scala.reflect.ClassTag;
import scala.reflect.ClassTag$;

/**
 * Sends private messages to the executors' block managers. Spark's public path starts a migration
 * only together with the executor's exit, which comes too early for the tasks that read from it.
 */
@Patch(
    neededBy = {Patch.Feature.ALLOCATOR, Patch.Feature.DECOMMISSION},
    sparkIssue = "SPARK-44635")
public final class BlockManagers {
  private static final ClassTag<Object> ANY = ClassTag$.MODULE$.AnyRef();
  private static final RpcTimeout LAST_REQUEST_TIMEOUT =
      new RpcTimeout(new FiniteDuration(2, TimeUnit.SECONDS), "Evenkeel");

  private final BlockManagerMaster master;

  public BlockManagers(SparkContext sc) {
    this.master = sc.env().blockManager().master();
  }

  /** Calls {@code then} on any thread if the executor has a block manager. */
  public void ifRegistered(String executor, Consumer<RpcEndpointRef> then) {
    lookUp(executor, endpoint -> endpoint.ifPresent(then));
  }

  /** Starts the migration. The executor does not exit when it has finished. */
  public void migrate(String executor) {
    ifRegistered(
        executor,
        endpoint -> endpoint.ask(BlockManagerMessages.DecommissionBlockManager$.MODULE$, ANY));
  }

  /**
   * Stops the driver's requests to the executor's block manager, and calls {@code then} on any
   * thread once the earlier ones have arrived. A request that reaches an exiting executor fails its
   * caller, such as a blocking {@code unpersist}.
   */
  public void unregister(String executor, Runnable then) {
    lookUp(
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

  /** Does not block, because the endpoint may be busy with a scan of all blocks. */
  private void lookUp(String executor, Consumer<Optional<RpcEndpointRef>> then) {
    whenDone(
        master.driverEndpoint().ask(new BlockManagerMessages.GetExecutorEndpointRef(executor), ANY),
        reply ->
            then.accept(
                reply
                    .map(found -> (Option<?>) found)
                    .filter(Option::isDefined)
                    .map(found -> (RpcEndpointRef) found.get())));
  }

  /** The reply is empty if the request has failed. */
  private static void whenDone(
      scala.concurrent.Future<Object> request, Consumer<Optional<Object>> then) {
    request.onComplete(
        reply -> {
          then.accept(reply.isSuccess() ? Optional.ofNullable(reply.get()) : Optional.empty());
          return null;
        },
        ThreadUtils.sameThread());
  }
}
