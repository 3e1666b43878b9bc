package org.apache.spark.scheduler.cluster.evenkeel.allocator.view;

/** The notice that the cluster is removing an executor's pod. */
public final class Disruption {
  public final long noticedAtMs;

  /** How long the pod has from that time. */
  public final long noticeMs;

  /** The loss reason for Spark. */
  public final String reason;

  public Disruption(long noticedAtMs, long noticeMs, String reason) {
    this.noticedAtMs = noticedAtMs;
    this.noticeMs = noticeMs;
    this.reason = reason;
  }
}
