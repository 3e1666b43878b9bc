package org.apache.spark.scheduler.cluster.evenkeel.allocator.pods;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.apache.spark.scheduler.cluster.evenkeel.allocator.pods.FallbackSuspension.Verdict;
import org.junit.jupiter.api.Test;

/** Tests which failures are blamed on the fallback. */
final class FallbackSuspensionTest {
  private final FallbackSuspension suspension = new FallbackSuspension();

  @Test
  void failuresCountUntilTheFallbackIsUsed() {
    assertEquals(Verdict.COUNT, suspension.onFailure(true, 0));
    assertEquals(Verdict.COUNT, suspension.onFailure(false, 0));
    assertFalse(suspension.isActive());
  }

  @Test
  void aRejectionSuspendsTheFallbackAndThePreferredPodsFailuresCount() {
    suspension.onFallbackUsed();
    assertEquals(Verdict.SUSPEND, suspension.onFailure(true, 0));
    assertEquals(Verdict.IGNORE, suspension.onFailure(true, 1000));
    assertEquals(Verdict.COUNT, suspension.onFailure(true, FallbackSuspension.LAG.toMillis()));
    assertTrue(suspension.isActive());
    suspension.end();
    assertEquals(Verdict.SUSPEND, suspension.onFailure(true, FallbackSuspension.LENGTH.toMillis()));
  }

  @Test
  void onlyConsecutiveFailedStartsSuspendIt() {
    suspension.onFallbackUsed();
    assertEquals(Verdict.IGNORE, suspension.onFailure(false, 0));
    suspension.onRegistered();
    assertEquals(Verdict.IGNORE, suspension.onFailure(false, 0));
    assertEquals(Verdict.SUSPEND, suspension.onFailure(false, 0));
  }
}
