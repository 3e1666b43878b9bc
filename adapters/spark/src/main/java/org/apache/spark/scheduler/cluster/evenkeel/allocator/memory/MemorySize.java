package org.apache.spark.scheduler.cluster.evenkeel.allocator.memory;

/** The heap and the container's memory limit of an executor, in bytes. */
public final class MemorySize {
  public static final long MIB = 1 << 20;
  /** The size that every executor has at least. */
  static final MemorySize ANY = new MemorySize(0, 0);

  public final long heap;
  public final long limit;

  public MemorySize(long heap, long limit) {
    this.heap = heap;
    this.limit = limit;
  }

  public boolean isAtLeast(MemorySize other) {
    return heap >= other.heap && limit >= other.limit;
  }

  /** Returns the smallest size that is at least this one and the other. */
  MemorySize max(MemorySize other) {
    return new MemorySize(Math.max(heap, other.heap), Math.max(limit, other.limit));
  }

  /** Formats an amount in Spark's notation, rounded up. */
  public static String format(long bytes) {
    return (bytes + MIB - 1) / MIB + "m";
  }

  /** Formats an amount in Kubernetes' notation. */
  public static String quantity(long bytes) {
    return bytes % MIB == 0 ? bytes / MIB + "Mi" : String.valueOf(bytes);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof MemorySize && heap == ((MemorySize) other).heap && limit == ((MemorySize) other).limit;
  }

  @Override
  public int hashCode() {
    return Long.hashCode(31 * heap + limit);
  }

  @Override
  public String toString() {
    return format(limit) + " with a heap of " + format(heap);
  }
}
