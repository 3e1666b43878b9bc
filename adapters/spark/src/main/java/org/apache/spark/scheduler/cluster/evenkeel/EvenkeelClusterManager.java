package org.apache.spark.scheduler.cluster.evenkeel;

import org.apache.spark.SparkContext;
import org.apache.spark.scheduler.ExternalClusterManager;
import org.apache.spark.scheduler.SchedulerBackend;
import org.apache.spark.scheduler.TaskScheduler;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.cluster.evenkeel.master.EvenkeelBackend;

/**
 * The cluster manager for the master URLs {@code spark+evenkeel://process} and {@code …://pool/NAME}.
 */
public final class EvenkeelClusterManager implements ExternalClusterManager {
  @Override
  public boolean canCreate(String master) {
    return master.startsWith(EvenkeelBackend.SCHEME);
  }

  @Override
  public TaskScheduler createTaskScheduler(SparkContext sc, String master) {
    if (sc.version().startsWith("3.")) {
      throw new UnsupportedOperationException(EvenkeelBackend.SCHEME + " requires Spark 4. With Spark 3.5, use a k8s:// master and set"
          + " spark.kubernetes.allocation.pods.allocator=dev.evenkeel.spark.Allocator");
    }
    return new TaskSchedulerImpl(sc);
  }

  @Override
  public SchedulerBackend createSchedulerBackend(SparkContext sc, String master, TaskScheduler scheduler) {
    return new EvenkeelBackend((TaskSchedulerImpl) scheduler, sc, master.substring(EvenkeelBackend.SCHEME.length()));
  }

  @Override
  public void initialize(TaskScheduler scheduler, SchedulerBackend backend) {
    ((TaskSchedulerImpl) scheduler).initialize(backend);
  }
}
