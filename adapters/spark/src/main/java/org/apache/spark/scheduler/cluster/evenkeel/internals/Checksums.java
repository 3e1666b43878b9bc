package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.HashSet;
import java.util.Optional;
import java.util.function.IntConsumer;
import org.apache.spark.ShuffleDependency;
import org.apache.spark.ShuffleStatus;

/** Reaches the checksums with which Spark 4.1 and later detect that a map output has changed. */
@Patch(neededBy = Patch.Feature.DECOMMISSION)
final class Checksums {
  private static final Optional<Method> ARE_USED =
      Members.optionalMethod(ShuffleDependency.class, "checksumMismatchFullRetryEnabled");
  private static final Optional<Field> MISMATCHES =
      Members.optionalField(ShuffleStatus.class, "checksumMismatchIndices");

  private Checksums() {}

  /** Returns whether checksums decide if the shuffle's readers are rolled back. */
  static boolean areUsed(ShuffleDependency<?, ?, ?> shuffle) {
    return ARE_USED.isPresent() && (Boolean) Members.call(ARE_USED.get(), shuffle);
  }

  /**
   * Reports the partition of each output whose checksum has changed. The listener holds the
   * shuffle's lock, and runs before the output is registered.
   */
  @SuppressWarnings({"deprecation", "serial"}) // Only this converter is in Scala 2.12 and 2.13.
  static void onMismatch(ShuffleStatus status, IntConsumer listener) {
    if (MISMATCHES.isPresent()) {
      HashSet<Object> partitions =
          new HashSet<>() {
            @Override
            public boolean add(Object partition) {
              listener.accept((Integer) partition);
              return super.add(partition);
            }
          };
      Members.set(MISMATCHES.get(), status, scala.collection.JavaConverters.asScalaSet(partitions));
    }
  }
}
