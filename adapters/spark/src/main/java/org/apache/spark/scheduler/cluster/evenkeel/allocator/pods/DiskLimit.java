package org.apache.spark.scheduler.cluster.evenkeel.allocator.pods;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.Quantity;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Holding;

/** Reads how much the local directories of an executor's pod may hold. */
public final class DiskLimit {
  /** The share of a container's memory that is assumed to be free for directories in memory. */
  private static final double FREE_MEMORY = 0.05;

  private DiskLimit() {}

  /** Returns the limit in bytes. {@code admittedLimit} is the ephemeral storage of such a pod. */
  public static long of(JsonNode podSpec, long admittedLimit) {
    JsonNode limits = PodTemplate.sparkContainer(podSpec).at("/resources/limits");
    long onDisk =
        admittedLimit == Holding.UNLIMITED
            ? bytes(limits.path("ephemeral-storage"))
            : admittedLimit;
    long limit = Holding.UNLIMITED;
    for (JsonNode volume : podSpec.path("volumes")) {
      JsonNode directory = volume.path("emptyDir");
      if (volume.path("name").asText().startsWith("spark-local-dir-")
          && !directory.isMissingNode()) {
        boolean isMemory = directory.path("medium").asText().equals("Memory");
        long ofPod = isMemory ? (long) (FREE_MEMORY * bytes(limits.path("memory"))) : onDisk;
        limit = Math.min(limit, Math.min(ofPod, bytes(directory.path("sizeLimit"))));
      }
    }
    return limit;
  }

  private static long bytes(JsonNode quantity) {
    return quantity.isValueNode() && !quantity.isNull()
        ? Quantity.getAmountInBytes(new Quantity(quantity.asText())).longValue()
        : Holding.UNLIMITED;
  }
}
