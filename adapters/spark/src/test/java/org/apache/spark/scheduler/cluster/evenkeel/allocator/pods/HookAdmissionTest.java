package org.apache.spark.scheduler.cluster.evenkeel.allocator.pods;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.OptionalLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests the search for a grace period that the cluster accepts. */
final class HookAdmissionTest {
  @Test
  void aMaximumIsFoundExactly() {
    LongStream.range(30, 120)
        .forEach(
            limit ->
                assertEquals(
                    OptionalLong.of(limit),
                    HookAdmission.longestPeriod(30, 120, seconds -> seconds <= limit)));
  }

  @Test
  void aMinimumLeadsBackToSparksPeriod() {
    assertEquals(
        OptionalLong.of(30), HookAdmission.longestPeriod(30, 20, seconds -> seconds >= 25));
  }

  @Test
  void noPeriodHelpsAgainstAPolicyThatForbidsHooks() {
    assertEquals(OptionalLong.empty(), HookAdmission.longestPeriod(30, 120, seconds -> false));
  }
}
