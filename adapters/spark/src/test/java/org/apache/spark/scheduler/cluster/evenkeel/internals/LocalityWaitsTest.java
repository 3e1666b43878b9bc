package org.apache.spark.scheduler.cluster.evenkeel.internals;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.apache.spark.SparkConf;
import org.junit.jupiter.api.Test;

/** Tests when tasks stop waiting for the executors that have received data. */
final class LocalityWaitsTest {
  private final SparkConf conf = new SparkConf(false).set(LocalityWaits.NODE, "10s");
  private final LocalityWaits waits = new LocalityWaits(conf);

  private List<String> settings(boolean hasMovedOutputs, boolean hasMovedCache) {
    waits.update(hasMovedOutputs, hasMovedCache);
    return List.of(conf.get(LocalityWaits.NODE), conf.get(LocalityWaits.PROCESS, "unset"));
  }

  @Test
  void eachWaitIsOffOnlyWhileItsMovedDataExists() {
    assertEquals(List.of("10s", "unset"), settings(false, false));
    assertEquals(List.of("0", "0"), settings(true, true));
    assertEquals(List.of("0", "unset"), settings(true, false));
    assertEquals(List.of("10s", "unset"), settings(false, false));
  }
}
