package org.apache.spark.scheduler.cluster.evenkeel.allocator.view;

/** Formats the figures in messages. */
public final class Text {
  private Text() {}

  /** Formats a count with its noun, such as "1 executor" or "2 executors". */
  public static String count(long count, String noun) {
    return count + " " + noun + (count == 1 ? "" : "s");
  }
}
