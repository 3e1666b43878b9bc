package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.lang.reflect.Field;
import org.apache.spark.SparkContext;

/** A patch for a field that Spark does not have. */
@Patch(neededBy = Patch.Feature.SCALE_IN)
final class OutdatedPatch {
  static final Field FIELD = Members.field(SparkContext.class, "renamedInAFork");

  private OutdatedPatch() {}
}
