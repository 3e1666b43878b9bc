package org.apache.spark.scheduler.cluster.evenkeel.allocator.pods;

import static org.apache.spark.scheduler.cluster.evenkeel.common.Fixtures.json;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests when the driver is the controller of queued executors. */
final class KueueLabelsTest {
  private static final String QUEUE = "kueue.x-k8s.io/queue-name";

  private final ObjectNode group =
      (ObjectNode) json("'template': {'metadata': {'labels': {'" + QUEUE + "': 'executors'}}}");

  private boolean hasController() {
    return group.at("/template/metadata/annotations").has("evenkeel.dev/queued-with-owner");
  }

  @Test
  void aDriverWithoutAQueueIsTheController() {
    assertFalse(KueueLabels.chooseController(group, Map.of()));
    assertTrue(hasController());
  }

  @Test
  void aDriverInAnotherQueueIsNotTheController() {
    assertFalse(KueueLabels.chooseController(group, Map.of(QUEUE, "drivers")));
    assertFalse(hasController());
  }

  @Test
  void executorsInTheDriversQueueBypassIt() {
    assertTrue(KueueLabels.chooseController(group, Map.of(QUEUE, "executors")));
    assertTrue(hasController());
  }
}
