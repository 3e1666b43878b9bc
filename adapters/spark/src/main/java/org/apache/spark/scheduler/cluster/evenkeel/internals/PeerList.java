package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import org.apache.spark.SparkContext;
import org.apache.spark.scheduler.cluster.evenkeel.common.Scala;
import org.apache.spark.storage.BlockManagerId;
import org.apache.spark.storage.BlockManagerMaster;
import org.apache.spark.storage.BlockManagerMasterEndpoint;
import org.apache.spark.storage.BlockManagerMessages;
import scala.reflect.ClassTag$;

/**
 * Chooses the executors that receive migrated blocks and replicas. Spark sends blocks to any peer,
 * however full it is. It can exclude a peer, but has no message that admits one again.
 */
@Patch(neededBy = Patch.Feature.DECOMMISSION)
public final class PeerList {
  private static final Constructor<?> EXCLUSION =
      Members.constructor(BlockManagerMessages.DecommissionBlockManagers.class, 1);
  private static final Field DISPATCHER =
      Members.field(Members.type("org.apache.spark.rpc.netty.NettyRpcEnv"), "dispatcher");
  private static final Field ENDPOINTS = Members.field(DISPATCHER.getType(), "endpointRefs");
  private static final Field EXCLUDED =
      Members.field(BlockManagerMasterEndpoint.class, "decommissioningBlockManagerSet");

  private final BlockManagerMaster master;
  private final Object endpoint;

  public PeerList(SparkContext sc) {
    master = sc.env().blockManager().master();
    endpoint =
        ((Map<?, ?>) Members.get(ENDPOINTS, Members.get(DISPATCHER, sc.env().rpcEnv())))
            .keySet().stream()
                .filter(BlockManagerMasterEndpoint.class::isInstance)
                .findAny()
                .orElseThrow();
  }

  /** Returns once Spark offers these executors to no other as a peer. */
  public void exclude(Collection<String> executors) {
    if (!executors.isEmpty()) {
      Object message = Members.create(EXCLUSION, Scala.listOf(executors));
      master.driverEndpoint().askSync(message, ClassTag$.MODULE$.AnyRef());
    }
  }

  /** Undoes {@link #exclude}. An exclusion that Spark makes at the same moment may be lost. */
  public void readmit(Set<String> executors) {
    if (executors.isEmpty()) {
      return;
    }
    // The endpoint's thread reads the set without a lock, so the set is replaced instead of
    // changed.
    var remaining = new scala.collection.mutable.HashSet<Object>();
    for (Object id : Scala.toList((scala.collection.Iterable<?>) Members.get(EXCLUDED, endpoint))) {
      if (!executors.contains(((BlockManagerId) id).executorId())) {
        remaining.add(id);
      }
    }
    Members.set(EXCLUDED, endpoint, remaining);
  }
}
