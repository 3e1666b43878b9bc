package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a class that uses reflection on Spark, or changes Spark's private state. The class's
 * comment says why. It resolves its {@link Members} when it is initialized, which {@link
 * StartupCheck} does before the first executor starts.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface Patch {
  /** The parts of the plugin that can need a patch. */
  enum Feature {
    /**
     * The allocator in any configuration. Such a patch changes nothing in the DAG scheduler, the
     * map output tracker or a block manager.
     */
    ALLOCATOR,
    DECOMMISSION,
    REROUTE,
    SCALE_IN,
    MAX_MEMORY
  }

  Feature[] neededBy();

  /** The issue in Spark's tracker that describes the gap, if one is known. */
  String sparkIssue() default "";

  /** Whether the feature stays on without the patch. The patch then logs what the user loses. */
  boolean isOptional() default false;
}
