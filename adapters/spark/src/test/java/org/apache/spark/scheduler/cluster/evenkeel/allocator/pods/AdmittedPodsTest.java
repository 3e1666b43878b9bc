package org.apache.spark.scheduler.cluster.evenkeel.allocator.pods;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.fabric8.kubernetes.api.model.Pod;
import org.apache.spark.scheduler.cluster.evenkeel.common.Fixtures;
import org.apache.spark.scheduler.cluster.evenkeel.common.Fleet;
import org.junit.jupiter.api.Test;

/** Tests which pods are deleted by force after their executors have ended. */
final class AdmittedPodsTest {
  private static boolean isHeld(Integer deletionSeconds, String containers, String initState) {
    String pod = "'metadata': {'deletionGracePeriodSeconds': " + deletionSeconds + "}, 'spec': {'containers': [" + containers + "]},"
        + "'status': {'initContainerStatuses': [{'state': {'" + initState + "': {}}}]}";
    return AdmittedPods.isHeldBySidecar(Fleet.JSON.convertValue(Fixtures.json(pod), Pod.class), 120);
  }

  @Test
  void bothKindsOfSidecarHoldAPod() {
    assertTrue(isHeld(120, "{}, {}", "terminated"));
    assertTrue(isHeld(120, "{}", "running"));
    assertFalse(isHeld(120, "{}", "terminated"));
  }

  @Test
  void aPodThatIsKeptOrHasAnotherGracePeriodIsLeftAlone() {
    for (Integer seconds : new Integer[] {null, 30, 600}) {
      assertFalse(isHeld(seconds, "{}, {}", "running"));
    }
  }
}
