package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.HashSet;
import java.util.Optional;
import org.apache.spark.ShuffleDependency;
import org.apache.spark.ShuffleStatus;
import org.apache.spark.scheduler.Stage;

/** Reaches the checksums with which Spark 4.1 and later detect that a map output has changed. */
@Patch(neededBy = Patch.Feature.ALLOCATOR, isOptional = true)
final class Checksums {
  private static final Optional<Method> ARE_USED =
      Members.optionalMethod(ShuffleDependency.class, "checksumMismatchFullRetryEnabled");
  private static final Optional<Field> MISMATCHES =
      Members.optionalField(ShuffleStatus.class, "checksumMismatchIndices");

  /** The last attempt of a stage in which Spark ignores a changed checksum. */
  private static final Optional<Field> IGNORED_ATTEMPT =
      Members.optionalField(Stage.class, "maxChecksumMismatchedId");

  private Checksums() {}

  /** Returns whether checksums decide if the shuffle's readers are rolled back. */
  static boolean areUsed(ShuffleDependency<?, ?, ?> shuffle) {
    return ARE_USED.isPresent() && (Boolean) Members.call(ARE_USED.get(), shuffle);
  }

  /**
   * Runs the action whenever Spark registers an output whose checksum has changed. The action holds
   * the shuffle's lock, and runs before the DAG scheduler handles the change on the same thread.
   */
  @SuppressWarnings({"deprecation", "serial"}) // Only this converter is in Scala 2.12 and 2.13.
  static void onMismatch(ShuffleStatus status, Runnable action) {
    HashSet<Object> mismatches =
        new HashSet<>() {
          @Override
          public boolean add(Object mapIndex) {
            action.run();
            return super.add(mapIndex);
          }
        };
    Members.set(
        MISMATCHES.orElseThrow(), status, scala.collection.JavaConverters.asScalaSet(mismatches));
  }

  /** Makes Spark act on the current mismatch, whichever attempt of the stage has caused it. */
  static void requireRollback(Stage stage) {
    Members.set(IGNORED_ATTEMPT.orElseThrow(), stage, -1);
  }
}
