package org.apache.spark.scheduler.cluster.evenkeel.internals;

import org.apache.spark.scheduler.cluster.CoarseGrainedSchedulerBackend;

/**
 * Keeps the cores of removed executors in the default parallelism, from which Spark derives the
 * number of tasks of a new query. On Kubernetes, nothing else uses the backend's total.
 */
@Patch(neededBy = Patch.Feature.SCALE_IN)
public final class DefaultParallelism {
  private final CoarseGrainedSchedulerBackend backend;
  private int addedCores;

  public DefaultParallelism(CoarseGrainedSchedulerBackend backend) {
    this.backend = backend;
  }

  public void setAddedCores(int cores) {
    backend.totalCoreCount().addAndGet(cores - addedCores);
    addedCores = cores;
  }
}
