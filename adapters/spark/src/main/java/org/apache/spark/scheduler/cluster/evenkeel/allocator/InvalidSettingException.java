package org.apache.spark.scheduler.cluster.evenkeel.allocator;

/**
 * An error in a {@code spark.evenkeel.*} setting, which the message names. It fails the driver instead of causing a hand-over.
 * This class is public only for {@link dev.evenkeel.spark.Allocator}.
 */
public final class InvalidSettingException extends IllegalArgumentException {
  private static final long serialVersionUID = 1;

  public InvalidSettingException(String message) {
    super(message);
  }
}
