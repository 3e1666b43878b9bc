package org.apache.spark.scheduler.cluster.evenkeel.agent.internals;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import org.apache.spark.network.shuffle.BlockStoreClient;
import org.apache.spark.scheduler.cluster.evenkeel.internals.Members;
import org.apache.spark.scheduler.cluster.evenkeel.internals.Patch;
import org.apache.spark.storage.BlockManager;

/**
 * Replaces an executor's shuffle client. Spark looks up the locations of a task's blocks only once,
 * so a block that moves afterward causes a fetch failure.
 */
@Patch(neededBy = Patch.Feature.REROUTE, sparkIssue = "SPARK-44635")
public final class ShuffleClient {
  private static final Field CLIENT = Members.field(BlockManager.class, "blockStoreClient");

  private ShuffleClient() {}

  /** Returns a method of Spark's client that this wrapper would not forward, or null. */
  public static String missingMethod(Class<? extends BlockStoreClient> wrapper) {
    return Arrays.stream(wrapper.getMethods())
        .filter(
            method ->
                method.getDeclaringClass() == BlockStoreClient.class
                    && !Modifier.isStatic(method.getModifiers()))
        .map(Method::getName)
        .findFirst()
        .orElse(null);
  }

  public static void replace(BlockManager manager, BlockStoreClient client) {
    Members.set(CLIENT, manager, client);
  }
}
