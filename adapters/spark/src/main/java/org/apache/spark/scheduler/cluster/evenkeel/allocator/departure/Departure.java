package org.apache.spark.scheduler.cluster.evenkeel.allocator.departure;

import java.time.Duration;

/** Decides the steps by which one executor leaves without losing work. */
final class Departure {
  enum Kind {
    /** The cluster kills the executor at the end of the grace period. */
    DISRUPTION,
    /** Spark no longer wants the executor. The grace period only limits how long it waits for blocks that don't move. */
    SCALE_IN,
    /** Only Evenkeel wants the executor gone. Spark would keep its blocks, so it stays for as long as it has any. */
    OPTIONAL
  }

  enum Step {
    WAIT,
    /** Give the executor no more tasks. */
    STOP_SCHEDULING,
    /** Make the tasks that compute a local checkpoint, or a broadcast, run elsewhere. */
    ABORT_CHECKPOINTS,
    ABORT_BROADCASTS,
    /** Have the executor copy its blocks to its peers. Spark can start this only once, and gives up if there is no peer. */
    MIGRATE,
    /** Make tasks that start from now on use the new locations of the map outputs. */
    REDIRECT_READERS,
    STOP
  }

  /** What the driver knows about the executor. */
  static final class State {
    /** Whether the executor's profile has reached its target without the executors that are leaving. */
    boolean isReplaced;
    /** Whether an executor that is not leaving has room for the blocks. */
    boolean hasPeer;
    /** Whether the peers' room is so tight that the migration has to wait for another one. */
    boolean isAnothersTurn;
    /** Whether map outputs can move without a peer. Cached blocks cannot. */
    boolean hasFallbackStorage;
    /** For how long a quota has refused the profile's pods, and no executor has left to free some of it. */
    long overQuotaMs;
    /** How long an idle executor waits for a peer. A longer grace period of the pod is meant for its tasks. */
    long peerTimeoutMs = Long.MAX_VALUE;
    boolean isBusy;
    /** Whether one of its running tasks may cache a block. */
    boolean isCaching;
    /** Whether one of them computes a local checkpoint, or a broadcast, and would be lost at once under Spark's allocator. */
    boolean isCheckpointing;
    boolean isBroadcasting;
    /** Whether that checkpoint holds objects that won't move. */
    boolean isCheckpointImmovable;
    /** Whether one of its running tasks forbids retries. Spark still repeats such a task if it is lost with its executor. */
    boolean forbidsRetry;
    /** Whether a migration could cost one of them more than the disruption would under Spark's allocator. */
    boolean mustNotFail;
    /** Whether the executor would start to copy its blocks at once under Spark's allocator. */
    boolean migratesOnItsOwn;
    /** The numbers of map outputs and of cached blocks that would be lost with the executor. */
    int outputs;
    int cachedBlocks;
    /** The size of those blocks. */
    long bytes;
    /** Whether those numbers are still unknown, and how long ago the scan began that has found them. */
    boolean isUnscanned;
    long scanAgeMs;
    /** When the executor was last busy. A short task may begin and end between two states. */
    long workedAtMs = Long.MIN_VALUE;
    /** For how long lookups have shown the latest move of a map output. */
    long publishedForMs = Long.MAX_VALUE;
    /** False while the previous redirect, of any executor, is too recent. */
    boolean mayRedirect = true;
    /** Whether a running task may still fetch shuffle data from the executor. */
    boolean hasReaders;
    /** The earliest {@link #uploadsSinceMs} of all executors that are leaving. */
    long uploadsSinceMs = Long.MAX_VALUE;
    /** Since when the executor has been excluded from the peers, if that was before its departure. */
    long excludedAtMs = Long.MAX_VALUE;

    int blocks() {
      return outputs + cachedBlocks;
    }
  }

  /**
   * How long a state must last before it is acted on. Spark registers a map output shortly after its task has ended, and
   * ignores the migration of an output that is not registered yet. A lookup of the old locations may also be in flight.
   */
  static final long SETTLE_MS = 1000;
  /** How long other executors may keep migrating blocks to this one, because they cache their list of peers. */
  private static final long PEER_LAG_MS = 3000;
  /** How often readers are redirected while the map outputs keep moving. The deadline may come before the last one has moved. */
  private static final long REDIRECT_INTERVAL_MS = 5000;
  /** How long blocks wait at most for the replacement, which takes a share of them, if other peers exist. */
  private static final long REPLACEMENT_WAIT_MS = 30_000;
  /** How long an executor without a peer waits for a replacement that exceeds a quota. Its own pod may be what uses the quota. */
  private static final long QUOTA_WAIT_MS = 15_000;
  /** How long a broadcast's task may continue. If it outlasted the notice, its next attempt could miss the broadcast's timeout. */
  private static final long BROADCAST_WAIT_MS = 10_000;
  private static final long POD_CHECK_INTERVAL_MS = 5000;
  private static final long ENDING_MS = 3000;
  /** A cautious figure for a node's link. */
  private static final long BYTES_PER_MS = 100_000;

  private long startedAtMs;
  private long gracePeriodMs;
  private Kind kind;
  private long podCheckedAtMs;
  private boolean isSchedulable;
  private boolean isMigrating;
  /** Whether all map outputs have moved and the readers know it. */
  private boolean isRedirected;
  /** Whether a map output has moved since the readers were last redirected. */
  private boolean hasMovedOutputs;
  private int outputs;
  private int blocks;
  private long busyAtMs;
  private long outputsChangedAtMs;
  private long blocksChangedAtMs;
  private long redirectedAtMs;
  private long migratingSinceMs;

  Departure(long nowMs, Duration gracePeriod, Kind kind) {
    this.startedAtMs = nowMs;
    this.gracePeriodMs = gracePeriod.toMillis();
    this.kind = kind;
    this.isSchedulable = kind == Kind.DISRUPTION;
    this.busyAtMs = nowMs;
    this.outputsChangedAtMs = nowMs;
    this.blocksChangedAtMs = nowMs;
    this.podCheckedAtMs = nowMs;
  }

  /**
   * Returns whether to check now if the pod is being deleted. Evenkeel sends no second drain notice, and blocks that have stopped
   * moving must not wait for a better place then.
   */
  boolean checksPod(long nowMs) {
    boolean isDue = kind == Kind.OPTIONAL && blocks > 0 && nowMs - Math.max(podCheckedAtMs, blocksChangedAtMs) >= POD_CHECK_INTERVAL_MS;
    if (isDue) {
      podCheckedAtMs = nowMs;
    }
    return isDue;
  }

  /** Gives an optional departure the deadline of a disruption. Returns whether it was optional. */
  boolean disrupt(long nowMs, Duration notice) {
    if (kind != Kind.OPTIONAL) {
      return false;
    }
    kind = Kind.DISRUPTION;
    startedAtMs = nowMs;
    gracePeriodMs = notice.toMillis();
    blocksChangedAtMs = nowMs;
    return true;
  }

  static long transferMs(long bytes) {
    return bytes / BYTES_PER_MS;
  }

  /** Returns whether tasks that start now can no longer read from the executor. */
  boolean isRedirected() {
    return isRedirected;
  }

  /** Returns whether the cluster is about to kill the executor. */
  boolean isEnding(long nowMs) {
    return kind == Kind.DISRUPTION && nowMs - startedAtMs >= gracePeriodMs - ENDING_MS;
  }

  /** Returns the time until the cluster kills the executor, or the highest value. */
  long noticeLeftMs(long nowMs) {
    return kind == Kind.DISRUPTION ? startedAtMs + gracePeriodMs - nowMs : Long.MAX_VALUE;
  }

  boolean isDisrupted() {
    return kind == Kind.DISRUPTION;
  }

  boolean isOptional() {
    return kind == Kind.OPTIONAL;
  }

  boolean isMigrating() {
    return isMigrating;
  }

  /** Returns whether the executor has been idle for the grace period, and none of its blocks has moved in that time. */
  boolean isStalled(long nowMs) {
    return blocks > 0 && nowMs - Math.max(busyAtMs, blocksChangedAtMs) >= gracePeriodMs;
  }

  /** Returns when the executor began to migrate, or the highest value if it has no block left or its migration has stalled. */
  long uploadsSinceMs(long nowMs) {
    return isMigrating && blocks > 0 && nowMs - blocksChangedAtMs < gracePeriodMs ? migratingSinceMs : Long.MAX_VALUE;
  }

  /** Returns whether the executor needs a replacement for its blocks, even if dynamic allocation wants none for tasks. */
  boolean needsPeer(State state) {
    return kind == Kind.DISRUPTION && state.blocks() > 0 && !state.hasPeer && !isMigrating;
  }

  /** Returns the next step, and assumes that the caller executes it. */
  Step next(long nowMs, State state) {
    observe(nowMs, state);
    if (isSchedulable) {
      // A task that starts now may outlast the notice. Under Spark's allocator, it would start on another executor.
      isSchedulable = false;
      return Step.STOP_SCHEDULING;
    }
    if (state.isUnscanned) {
      return Step.WAIT;
    }
    if (kind == Kind.DISRUPTION && state.isCheckpointing && (!state.hasPeer || state.isCheckpointImmovable)) {
      // If the task succeeded and no peer took its block, the block would be lost for good.
      return Step.ABORT_CHECKPOINTS;
    }
    if (kind == Kind.DISRUPTION && state.isBroadcasting && nowMs - startedAtMs >= BROADCAST_WAIT_MS) {
      return Step.ABORT_BROADCASTS;
    }
    // Only a scan that began after a wait shows what has happened during that wait.
    long scannedAtMs = nowMs - state.scanAgeMs;
    boolean isIdle = scannedAtMs - busyAtMs >= SETTLE_MS;
    if (blocks > 0 && !isMigrating && !state.isAnothersTurn && shouldMigrate(nowMs, state, isIdle)) {
      isMigrating = true;
      migratingSinceMs = nowMs;
      blocksChangedAtMs = nowMs;
      redirectedAtMs = nowMs;
      return Step.MIGRATE;
    }
    // Blocks that stay behind must not keep the readers from the map outputs that have moved.
    boolean isSettled = scannedAtMs - outputsChangedAtMs >= SETTLE_MS && state.publishedForMs >= SETTLE_MS;
    boolean isRedirectDue =
        outputs == 0 ? !isRedirected && isSettled : hasMovedOutputs && (isSettled || nowMs - redirectedAtMs >= REDIRECT_INTERVAL_MS);
    if (isRedirectDue && state.mayRedirect) {
      isRedirected = outputs == 0;
      // A lookup that was in flight may have missed the latest move.
      hasMovedOutputs = !isSettled;
      redirectedAtMs = nowMs;
      return Step.REDIRECT_READERS;
    }
    if (state.hasReaders) {
      return Step.WAIT;
    }
    if (blocks > 0) {
      boolean blocksReplacement = needsPeer(state) && !state.hasFallbackStorage && isIdle
          && (Math.min(state.overQuotaMs, nowMs - startedAtMs) >= QUOTA_WAIT_MS || nowMs - startedAtMs >= state.peerTimeoutMs);
      // The executor also frees its quota if a migration without a peer has stalled.
      blocksReplacement |= kind == Kind.DISRUPTION && isMigrating && isIdle && !state.hasPeer && !state.migratesOnItsOwn
          && Math.min(state.overQuotaMs, nowMs - blocksChangedAtMs) >= QUOTA_WAIT_MS;
      // Spark's allocator would drop the blocks at once, and no executor is starting that could take them.
      boolean hasNoDestination = kind == Kind.SCALE_IN && isIdle && state.isReplaced && !state.hasPeer && !state.hasFallbackStorage;
      return blocksReplacement || hasNoDestination || (isStalled(nowMs) && kind != Kind.OPTIONAL) ? Step.STOP : Step.WAIT;
    }
    // A large block may be on its way here. If it arrived just before the exit, Spark would forget its other copy.
    boolean wasPeerOfUpload = state.uploadsSinceMs < Math.min(startedAtMs, state.excludedAtMs);
    boolean mayReceive = scannedAtMs - startedAtMs < PEER_LAG_MS || (kind != Kind.DISRUPTION && wasPeerOfUpload);
    // The executor still reports that it has dropped its last cached block.
    boolean mayReport = scannedAtMs - blocksChangedAtMs < SETTLE_MS;
    return isRedirected && isIdle && !mayReceive && !mayReport ? Step.STOP : Step.WAIT;
  }

  /** Records that an output may have moved that no state has shown. */
  void onUnseenOutput(long nowMs) {
    hasMovedOutputs = true;
    outputsChangedAtMs = nowMs;
    isRedirected = false;
  }

  private void observe(long nowMs, State state) {
    if (state.isBusy || isSchedulable) {
      busyAtMs = nowMs;
    }
    busyAtMs = Math.max(busyAtMs, state.workedAtMs);
    if (state.blocks() != blocks || state.outputs != outputs) {
      blocks = state.blocks();
      blocksChangedAtMs = nowMs;
    }
    if (state.outputs != outputs) {
      hasMovedOutputs |= isMigrating && state.outputs < outputs;
      outputs = state.outputs;
      outputsChangedAtMs = nowMs;
      isRedirected = false;
    }
  }

  private boolean shouldMigrate(long nowMs, State state, boolean isIdle) {
    // Any wait could cost blocks that Spark would have saved.
    if (kind == Kind.DISRUPTION && state.migratesOnItsOwn && (state.hasPeer || (state.hasFallbackStorage && outputs > 0))) {
      return true;
    }
    boolean canWait = noticeLeftMs(nowMs) > transferMs(state.bytes) + ENDING_MS;
    // A migrating executor fails every task that stores a block, so its tasks finish first if there is time.
    double shareForTasks = state.isCaching || state.forbidsRetry ? 0.75 : 0.5;
    if (!isIdle && !(kind == Kind.DISRUPTION && !state.mustNotFail && (!canWait || hasUsed(shareForTasks, nowMs)))) {
      return false;
    }
    if (kind == Kind.DISRUPTION && canWait && !state.isReplaced && !hasUsed(0.25, nowMs) && nowMs - startedAtMs < REPLACEMENT_WAIT_MS) {
      return false;
    }
    // Without a peer, Spark gives up the cached blocks for good, so they get some more time for one to appear.
    return state.hasPeer
        || (state.hasFallbackStorage && outputs > 0 && (state.cachedBlocks == 0 || (kind != Kind.OPTIONAL && hasUsed(0.75, nowMs))));
  }

  private boolean hasUsed(double shareOfGracePeriod, long nowMs) {
    return nowMs - startedAtMs >= shareOfGracePeriod * gracePeriodMs;
  }
}
