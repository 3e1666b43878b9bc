package org.apache.spark.scheduler.cluster.evenkeel.allocator.view;

import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** The executors' data at one time. Scans are slow, so they run outside the control loop. */
public final class BlockScan {
  public static final BlockScan NONE = new BlockScan(AppView.NEVER, Map.of(), Set.of());

  /** The scan shows every block that Spark had registered before this time. */
  public final long startedAtMs;

  /** Has an entry for each executor with a block manager. */
  public final Map<String, Holding> holdings;

  /** The executors that the scan has treated as leaving. */
  public final Set<String> leaving;

  public BlockScan(long startedAtMs, Map<String, Holding> holdings, Set<String> leaving) {
    this.startedAtMs = startedAtMs;
    this.holdings = Collections.unmodifiableMap(new HashMap<>(holdings));
    this.leaving = Set.copyOf(leaving);
  }

  public Holding of(String executor) {
    return holdings.getOrDefault(executor, Holding.EMPTY);
  }
}
