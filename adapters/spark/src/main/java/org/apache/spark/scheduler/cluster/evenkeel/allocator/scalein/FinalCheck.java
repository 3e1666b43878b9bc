package org.apache.spark.scheduler.cluster.evenkeel.allocator.scalein;

import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.AppView;

/**
 * Checks a removal again at the last moment, because it can't be taken back. The caller sets the
 * fields to the current state, and lets no task start until it has acted on the result.
 */
public final class FinalCheck {
  /** Whether the executor has got a task since the view was read. */
  public boolean hasWorked;

  /** The target of the executor's profile. */
  public int target;

  /** The executors that are not decommissioned, plus those that this plan has already removed. */
  public int executors;

  public int disruptions;

  /** The names of the stage attempts. */
  public final Set<String> stages = new HashSet<>();

  /** Returns whether the view still justifies the executor's removal. */
  public boolean allows(AppView view, String executor) {
    return !hasWorked
        && target <= view.profiles.get(view.executors.get(executor).profile).target
        && executors >= view.executors.values().stream().filter(it -> !it.isDecommissioned).count()
        && disruptions <= view.disruptions.size()
        && stages.equals(view.stages.stream().map(stage -> stage.name).collect(Collectors.toSet()));
  }
}
