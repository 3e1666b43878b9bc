package org.apache.spark.scheduler.cluster.evenkeel.allocator.memory;

/** The part of an executor's memory that was too small. */
public enum Shortage {
  CONTAINER,
  HEAP,
  /**
   * A limit that depends on neither, such as the metaspace, the number of threads or the length of
   * an array.
   */
  OTHER
}
