package org.apache.spark.scheduler.cluster.evenkeel.allocator.pods;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Map;

/** Reads the label with which a pod names its queue in Kueue. */
public final class KueueLabels {
  private static final String QUEUE = "kueue.x-k8s.io/queue-name";

  private KueueLabels() {}

  /** Returns the queue of the pods in a group's definition, or null. */
  public static String queueOf(JsonNode group) {
    return group.at("/template/metadata/labels").path(QUEUE).textValue();
  }

  /**
   * Decides whether the driver's pod is the controller of the group's queued pods, as it is in
   * Spark. Kueue neither gates nor counts a pod whose controller is queued, so pods that name
   * another queue than the driver get no controller.
   *
   * @return whether the pods bypass their queue, because it is the driver's
   */
  static boolean chooseController(ObjectNode group, Map<String, String> driverLabels) {
    String queue = queueOf(group);
    String driversQueue = driverLabels.get(QUEUE);
    if (queue == null || (driversQueue != null && !driversQueue.equals(queue))) {
      return false;
    }
    group
        .withObject("/template/metadata/annotations")
        .put("evenkeel.dev/queued-with-owner", "true");
    return driversQueue != null;
  }
}
