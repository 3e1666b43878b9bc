package org.apache.spark.scheduler.cluster.evenkeel.allocator.view;

/** One registered executor in an {@link AppView}. */
public final class ExecutorView {
  /** Why Evenkeel removes an executor that Spark would keep. */
  public enum Removal {
    NONE,
    IDLE,
    /** An executor of another size replaces it. */
    SIZE
  }

  public final String id;
  public final int profile;

  /** The pod's address, which is the node's only with the host's network. */
  public final String host;

  /** Empty if it is unknown. */
  public final String node;

  /** Whether Spark gives the executor tasks. */
  public final boolean isActive;

  /** Whether the executor has registered, but can't run tasks or store map outputs yet. */
  public final boolean isStarting;

  public final boolean isDecommissioned;
  public final Removal removal;

  /** Whether the executor has been told to copy its blocks to its peers. */
  public final boolean isMigrating;

  /** Whether the executor has an agent that has stopped polling. */
  public final boolean isUnresponsive;

  /** Whether a task runs on the executor, or the driver is still fetching a result from it. */
  public final boolean isBusy;

  /** When the executor was last busy, or else when it registered. */
  public final long workedAtMs;

  /** The number of tasks that have ended on the executor, which shows how warm its JVM is. */
  public final long endedTasks;

  /** Whether Spark would repeat a finished task of a running stage after the executor's exit. */
  public final boolean hasRepeatableTasks;

  /** Whether one of its running tasks may cache a block. */
  public final boolean isCaching;

  /** Whether one of them computes a local checkpoint, and may be aborted. */
  public final boolean isCheckpointing;

  /** Whether that checkpoint holds objects that won't move. */
  public final boolean isCheckpointImmovable;

  /** Whether one of them computes a broadcast, and may be aborted. */
  public final boolean isBroadcasting;

  /** Whether one of them must not fail, because its stage allows no retry. */
  public final boolean forbidsRetry;

  /** Whether one of them is a DStream's receiver, which drops the records that it cannot store. */
  public final boolean isReceiving;

  /** Whether the executor's preStop hook is being notified that the driver has taken over. */
  public final boolean isMarked;

  /** Whether that hook may still send Spark's signal. */
  public final boolean maySignal;

  /** The first task that looked up the executor's map outputs after its latest redirect. */
  public final long firstRedirectedTask;

  /** The version under which that redirect was announced to the agents. */
  public final long announcedMove;

  /**
   * The first task that the executor's own agent reroutes, or the highest value without an agent.
   */
  public final long firstReroutedTask;

  /** The highest version that this agent has confirmed. */
  public final long confirmedMove;

  /** Has the same fields. */
  public static final class Builder {
    public String id;
    public int profile;
    public String host = "";
    public String node = "";
    public boolean isActive = true;
    public boolean isStarting;
    public boolean isDecommissioned;
    public Removal removal = Removal.NONE;
    public boolean isMigrating;
    public boolean isUnresponsive;
    public boolean isBusy;
    public long workedAtMs;
    public long endedTasks;
    public boolean hasRepeatableTasks;
    public boolean isCaching;
    public boolean isCheckpointing;
    public boolean isCheckpointImmovable;
    public boolean isBroadcasting;
    public boolean forbidsRetry;
    public boolean isReceiving;
    public boolean isMarked;
    public boolean maySignal;
    public long firstRedirectedTask = Long.MAX_VALUE;
    public long announcedMove = Long.MAX_VALUE;
    public long firstReroutedTask = Long.MAX_VALUE;
    public long confirmedMove;

    public ExecutorView build() {
      return new ExecutorView(this);
    }
  }

  private ExecutorView(Builder builder) {
    id = builder.id;
    profile = builder.profile;
    host = builder.host;
    node = builder.node;
    isActive = builder.isActive;
    isStarting = builder.isStarting;
    isDecommissioned = builder.isDecommissioned;
    removal = builder.removal;
    isMigrating = builder.isMigrating;
    isUnresponsive = builder.isUnresponsive;
    isBusy = builder.isBusy;
    workedAtMs = builder.workedAtMs;
    endedTasks = builder.endedTasks;
    hasRepeatableTasks = builder.hasRepeatableTasks;
    isCaching = builder.isCaching;
    isCheckpointing = builder.isCheckpointing;
    isCheckpointImmovable = builder.isCheckpointImmovable;
    isBroadcasting = builder.isBroadcasting;
    forbidsRetry = builder.forbidsRetry;
    isReceiving = builder.isReceiving;
    isMarked = builder.isMarked;
    maySignal = builder.maySignal;
    firstRedirectedTask = builder.firstRedirectedTask;
    announcedMove = builder.announcedMove;
    firstReroutedTask = builder.firstReroutedTask;
    confirmedMove = builder.confirmedMove;
  }
}
