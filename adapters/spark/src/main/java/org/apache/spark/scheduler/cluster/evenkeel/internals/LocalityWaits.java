package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.util.HashMap;
import java.util.Map;
import org.apache.spark.SparkConf;

/**
 * Turns off Spark's waits for data locality while data exists that scale-in has moved. That data is
 * on a few executors, so its tasks would wait for those while the others are idle. Spark reads the
 * settings again for each stage.
 */
@Patch(neededBy = Patch.Feature.SCALE_IN)
public final class LocalityWaits {
  /**
   * Tasks prefer the host of their map outputs. For a cached block, they first prefer its executor.
   */
  static final String NODE = "spark.locality.wait.node";

  static final String PROCESS = "spark.locality.wait.process";

  private final SparkConf conf;

  /** The application's value of each overridden setting, or null if it has none. */
  private final Map<String, String> originals = new HashMap<>();

  public LocalityWaits(SparkConf conf) {
    this.conf = conf;
  }

  public void update(boolean hasMovedOutputs, boolean hasMovedCache) {
    override(NODE, hasMovedOutputs || hasMovedCache);
    override(PROCESS, hasMovedCache);
  }

  private void override(String key, boolean isOff) {
    if (isOff && !originals.containsKey(key)) {
      originals.put(key, conf.get(key, null));
      conf.set(key, "0");
    } else if (!isOff && originals.containsKey(key)) {
      String original = originals.remove(key);
      if (original == null) {
        conf.remove(key);
      } else {
        conf.set(key, original);
      }
    }
  }
}
