package org.apache.spark.scheduler.cluster.evenkeel.allocator.scalein;

/** The reasons for which an idle executor stays. The log names the rule and the specific cause. */
public enum StayRule {
  /** The removal could repeat or fail work. */
  WORK_AT_RISK,
  /** The executor has a block that can't move, that must not, or whose size is unknown. */
  DATA_IMMOVABLE,
  /** A timeout for the executor's data has not passed. */
  TOO_SOON,
  /** The executors that stay have no room for its data. */
  NO_ROOM,
  /** The application needs the executor, or could not get it back in time. */
  BUDGET,
  /** An earlier removal has not finished. */
  REMOVAL_OVERDUE
}
