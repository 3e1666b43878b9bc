package org.apache.spark.scheduler.cluster.evenkeel.allocator.view;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The data and the limits of one executor in a {@link BlockScan}, in bytes. */
public final class Holding {
  public static final long UNLIMITED = Long.MAX_VALUE;
  public static final Holding EMPTY = new Builder().build();

  public final int profile;

  /** Map outputs and cached blocks in the local directories. */
  public final long diskBytes;

  /**
   * Whether {@link #diskBytes} is only an estimate, because the size of a map output is unknown.
   */
  public final boolean hasUnknownSize;

  public final long diskLimit;

  /** The amount of shuffle data from which the executor rejects further map outputs. */
  public final long shuffleLimit;

  /** Executors with the same id may share a file system. It is null without an agent. */
  public final String diskId;

  /** How much more that file system can take. */
  public final long diskRoom;

  public final long cacheBytes;

  /** The storage memory on the heap. */
  public final long cacheLimit;

  /** The storage memory from which the executor drops blocks for good. */
  public final long evictionLimit;

  /** How much more heap fits into the container beside its other processes. */
  public final long heapRoom;

  /** The largest block, which one peer has to take whole. */
  public final long largestBlock;

  /** The shuffles of which the executor has a map output. */
  public final Set<Integer> shuffles;

  /** The RDDs of which it has a block, in memory or on disk. */
  public final Set<Integer> rdds;

  /** Whether it has a block of a local checkpoint, which Spark cannot compute again. */
  public final boolean hasCheckpoint;

  /**
   * The number of its cached blocks that don't move, because they hold the application's objects.
   */
  public final int objectBlocks;

  /** Whether its removal would lose a local checkpoint of objects, or serialize cached objects. */
  public final boolean isPinned;

  /** Why one of its blocks must not move, or can't. It is null if no such block is known. */
  public final Obstacle obstacle;

  /** The names of the blocks for which only a check on the executor shows whether they can move. */
  public final List<String> unchecked;

  /** The number of map outputs that it has to migrate before it leaves. */
  public final int outputs;

  /**
   * The number of cached blocks that it has to migrate. This and the next two are set only for a
   * leaving executor.
   */
  public final int cachedBlocks;

  public final int movedOutputs;

  /** The executors that have the map outputs that have moved. */
  public final Set<String> destinations;

  /** Has the same fields. */
  public static final class Builder {
    public int profile;
    public long diskBytes;
    public boolean hasUnknownSize;
    public long diskLimit = UNLIMITED;
    public long shuffleLimit = UNLIMITED;
    public String diskId;
    public long diskRoom = UNLIMITED;
    public long cacheBytes;
    public long cacheLimit = UNLIMITED;
    public long evictionLimit = UNLIMITED;
    public long heapRoom = UNLIMITED;
    public long largestBlock;
    public Set<Integer> shuffles = new HashSet<>();
    public Set<Integer> rdds = new HashSet<>();
    public boolean hasCheckpoint;
    public int objectBlocks;
    public boolean isPinned;
    public Obstacle obstacle;
    public List<String> unchecked = new ArrayList<>();
    public int outputs;
    public int cachedBlocks;
    public int movedOutputs;
    public Set<String> destinations = Set.of();

    public Holding build() {
      return new Holding(this);
    }
  }

  private Holding(Builder builder) {
    profile = builder.profile;
    diskBytes = builder.diskBytes;
    hasUnknownSize = builder.hasUnknownSize;
    diskLimit = builder.diskLimit;
    shuffleLimit = builder.shuffleLimit;
    diskId = builder.diskId;
    diskRoom = builder.diskRoom;
    cacheBytes = builder.cacheBytes;
    cacheLimit = builder.cacheLimit;
    evictionLimit = builder.evictionLimit;
    heapRoom = builder.heapRoom;
    largestBlock = builder.largestBlock;
    shuffles = Set.copyOf(builder.shuffles);
    rdds = Set.copyOf(builder.rdds);
    hasCheckpoint = builder.hasCheckpoint;
    objectBlocks = builder.objectBlocks;
    isPinned = builder.isPinned;
    obstacle = builder.obstacle;
    unchecked = List.copyOf(builder.unchecked);
    outputs = builder.outputs;
    cachedBlocks = builder.cachedBlocks;
    movedOutputs = builder.movedOutputs;
    destinations = Set.copyOf(builder.destinations);
  }

  /** Returns a builder with this executor's data and limits, but not the state of its departure. */
  public Builder toBuilder() {
    Builder builder = new Builder();
    builder.profile = profile;
    builder.diskBytes = diskBytes;
    builder.hasUnknownSize = hasUnknownSize;
    builder.diskLimit = diskLimit;
    builder.shuffleLimit = shuffleLimit;
    builder.diskId = diskId;
    builder.diskRoom = diskRoom;
    builder.cacheBytes = cacheBytes;
    builder.cacheLimit = cacheLimit;
    builder.evictionLimit = evictionLimit;
    builder.heapRoom = heapRoom;
    builder.largestBlock = largestBlock;
    builder.shuffles = shuffles;
    builder.rdds = rdds;
    builder.hasCheckpoint = hasCheckpoint;
    builder.objectBlocks = objectBlocks;
    builder.isPinned = isPinned;
    builder.obstacle = obstacle;
    builder.unchecked = unchecked;
    builder.outputs = outputs;
    return builder;
  }

  /** Returns whether all of the data is known to be able to move. */
  public boolean isMovable() {
    return obstacle == null && unchecked.isEmpty() && !hasUnknownSize;
  }

  public long bytes() {
    return diskBytes + cacheBytes;
  }

  public DataIds data() {
    return new DataIds(shuffles, rdds);
  }
}
