package org.apache.spark.scheduler.cluster.evenkeel.allocator.actions;

import java.util.HashMap;
import java.util.Map;
import org.apache.spark.resource.ResourceProfile;
import org.apache.spark.scheduler.cluster.evenkeel.common.FleetManager;

/** Forwards Spark's executor targets, and can keep a profile's target above the one that Spark has set. */
public final class TargetFloors {
  /** The reason for a floor. The same executors can serve several purposes. */
  enum Purpose { LARGER_SIZE, PEERS, VACANCIES }

  private final FleetManager manager;
  private final Map<ResourceProfile, Integer> requested = new HashMap<>();
  private final Map<ResourceProfile, Map<Purpose, Integer>> floors = new HashMap<>();

  public TargetFloors(FleetManager manager) {
    this.manager = manager;
  }

  public synchronized void setTargets(Map<ResourceProfile, Integer> targets) {
    requested.putAll(targets);
    Map<ResourceProfile, Integer> effective = new HashMap<>();
    targets.forEach((profile, target) -> effective.put(profile, Math.max(target, floor(profile))));
    manager.setTargets(effective);
  }

  /** Returns the target that Spark has set. */
  public synchronized int requested(ResourceProfile profile) {
    return requested.getOrDefault(profile, 0);
  }

  private int floor(ResourceProfile profile) {
    return floors.getOrDefault(profile, Map.of()).values().stream().reduce(0, Math::max);
  }

  /** A floor of 0 withdraws an earlier one. Returns whether the floor for this purpose has changed. */
  synchronized boolean setFloor(ResourceProfile profile, Purpose purpose, int floor) {
    Map<Purpose, Integer> current = floors.computeIfAbsent(profile, key -> new HashMap<>());
    if (floor == current.getOrDefault(purpose, 0)) {
      return false;
    }
    current.put(purpose, floor);
    setTargets(Map.of(profile, requested(profile)));
    return true;
  }
}
