package org.apache.spark.scheduler.cluster.evenkeel.common;

import java.util.Set;
import org.apache.spark.SparkContext;
import org.apache.spark.rdd.RDD;
import org.apache.spark.storage.BlockStatus;

/**
 * Recognizes cached blocks of the application's own objects. Spark has to serialize such a block to
 * send it, and no check can show that the copy behaves like the original. A transient field is
 * lost, for example.
 */
public final class CachedObjects {
  /** The elements of a cached DataFrame, and of a DataFrame's checkpoint. */
  private static final Set<String> SPARKS_TYPES =
      Set.of(
          "org.apache.spark.sql.columnar.CachedBatch", "org.apache.spark.sql.catalyst.InternalRow");

  private CachedObjects() {}

  /** {@code rdd} is null if the application no longer refers to it. */
  public static boolean areIn(BlockStatus block, RDD<?> rdd) {
    return block.memSize() > 0
        && block.storageLevel().deserialized()
        && (rdd == null || !isPlainData(rdd.elementClassTag().runtimeClass()));
  }

  /** Returns whether a block of this RDD can hold such objects. */
  public static boolean mayBeIn(RDD<?> rdd) {
    return rdd.getStorageLevel().useMemory()
        && rdd.getStorageLevel().deserialized()
        && !isPlainData(rdd.elementClassTag().runtimeClass());
  }

  public static boolean mayExist(SparkContext sc) {
    return Scala.toMap(sc.getPersistentRDDs()).values().stream().anyMatch(CachedObjects::mayBeIn);
  }

  private static boolean isPlainData(Class<?> type) {
    return type.isArray()
        ? isPlainData(type.getComponentType())
        : type.isPrimitive() || type == String.class || SPARKS_TYPES.contains(type.getName());
  }
}
