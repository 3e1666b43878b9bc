package org.apache.spark.scheduler.cluster.evenkeel.agent;

import org.apache.spark.SparkEnv;
import org.apache.spark.shuffle.sort.SortShuffleManager;

/**
 * The features of the application's shuffle manager, on which scale-in, evictions and rerouting
 * depend.
 */
public enum ShuffleSupport {
  /** Spark's own manager, whose outputs are files that can migrate. */
  LOCAL,
  /**
   * Another manager with a resolver for migrations, such as Comet's. It may still keep an output
   * elsewhere, which only a check on the executor shows.
   */
  MIGRATABLE,
  /** A manager without such a resolver. */
  NONE;

  public static ShuffleSupport of(SparkEnv env) {
    if (env.shuffleManager().getClass() == SortShuffleManager.class) {
      return LOCAL;
    }
    try {
      return env.blockManager().migratableResolver() == null ? NONE : MIGRATABLE;
    } catch (Exception e) { // The resolver has another type, or the manager has none.
      return NONE;
    }
  }
}
