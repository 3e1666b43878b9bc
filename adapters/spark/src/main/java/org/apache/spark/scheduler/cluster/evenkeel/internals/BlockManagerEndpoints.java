package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.util.Optional;
import java.util.function.Consumer;
import org.apache.spark.SparkContext;
import org.apache.spark.rpc.RpcEndpointRef;
import org.apache.spark.storage.BlockManagerMaster;
import org.apache.spark.storage.BlockManagerMessages.GetExecutorEndpointRef;
import org.apache.spark.util.ThreadUtils;
import scala.Option;
import scala.concurrent.Future;
import scala.reflect.ClassTag;
import scala.reflect.ClassTag$;

/**
 * Looks up the block managers of executors. Spark's own method blocks, although the master may be
 * busy with a scan of all blocks.
 */
@Patch(neededBy = {Patch.Feature.ALLOCATOR, Patch.Feature.DECOMMISSION})
public final class BlockManagerEndpoints {
  static final ClassTag<Object> ANY = ClassTag$.MODULE$.AnyRef();

  private BlockManagerEndpoints() {}

  /** Calls {@code then} on any thread. Its argument is empty without a block manager. */
  public static void lookUp(
      SparkContext sc, String executor, Consumer<Optional<RpcEndpointRef>> then) {
    BlockManagerMaster master = sc.env().blockManager().master();
    whenDone(
        master.driverEndpoint().ask(new GetExecutorEndpointRef(executor), ANY),
        reply ->
            then.accept(
                reply
                    .map(found -> (Option<?>) found)
                    .filter(Option::isDefined)
                    .map(found -> (RpcEndpointRef) found.get())));
  }

  /** The reply is empty if the request has failed. */
  static void whenDone(Future<Object> request, Consumer<Optional<Object>> then) {
    request.onComplete(
        reply -> {
          then.accept(reply.isSuccess() ? Optional.ofNullable(reply.get()) : Optional.empty());
          return null;
        },
        ThreadUtils.sameThread());
  }
}
