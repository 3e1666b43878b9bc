package org.apache.spark.scheduler.cluster.evenkeel.allocator.simulation;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.TaskNeeds;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.simulation.ModelExecutor.Block;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Retry;

/**
 * A model of Spark's scheduler. The stages run one after another, and each reads the shuffle of the
 * previous one for as long as its tasks run. Lost blocks are not computed again.
 */
final class ModelScheduler {
  private static final int MAX_FAILURES = 4;

  static final class Attempt {
    long id;
    int partition;
    ModelExecutor executor;
    long endsAtMs;

    /** The executors from which the task believes that it can read. */
    Set<ModelExecutor> sources;
  }

  private final Simulation world;
  private final Scenario scenario;

  int stage = -1;
  final Set<Integer> pending = new TreeSet<>();
  final Set<ModelExecutor> failedOn = new HashSet<>();
  int unfinished;
  int widestStage;
  long nextTask;
  boolean isDone;

  /** The waiting tasks that the memory planner has listed for each executor. */
  Map<String, List<Retry>> offers = Map.of();

  private final Set<ModelExecutor> used = new HashSet<>();
  private final Map<Integer, Integer> attempts = new HashMap<>();
  private final Map<Integer, Integer> failures = new HashMap<>();
  private long nextStageAtMs;
  private long epoch;

  /** The driver's serialized locations, or null if the next lookup reads the current ones. */
  private Set<ModelExecutor> published;

  ModelScheduler(Simulation world) {
    this.world = world;
    this.scenario = world.scenario;
  }

  void step() {
    for (ModelExecutor executor : List.copyOf(world.executors.values())) {
      for (Attempt attempt :
          executor.running.isEmpty() ? List.<Attempt>of() : List.copyOf(executor.running)) {
        if (attempt.endsAtMs <= world.nowMs && executor.isAlive) {
          end(attempt);
        }
      }
    }
    if (unfinished == 0 && world.nowMs >= nextStageAtMs) {
      beginStage();
    }
    if (!pending.isEmpty()) {
      world.executors.values().stream().filter(ModelExecutor::isActive).forEach(this::assign);
    }
  }

  private void beginStage() {
    if (stage + 1 == scenario.stages.size()) {
      isDone = true;
      return;
    }
    stage++;
    unfinished = plan().durationsMs.size();
    IntStream.range(0, unfinished).forEach(pending::add);
    List.of(failedOn, used).forEach(Set::clear);
    List.of(attempts, failures).forEach(Map::clear);
    publishMoves();
    redirect();
  }

  Scenario.StagePlan plan() {
    return scenario.stages.get(stage);
  }

  void publishMoves() {
    published = null;
  }

  void redirect() {
    epoch++;
  }

  /** Returns whether the task waits for an offer of the memory planner. */
  boolean isWithheld(int partition) {
    TaskNeeds.Need need = world.driver.memory.needs.of(stage).get(partition);
    return need != null && !need.hasGivenUp;
  }

  private void assign(ModelExecutor executor) {
    for (Retry retry : offers.getOrDefault(executor.id, List.of())) {
      if (executor.running.size() < scenario.slots
          && retry.stage == stage
          && retry.attempt.equals(attemptOf(retry.partition))
          && pending.contains(retry.partition)) {
        world.checks.onRetry(executor, world.driver.memory.needs.of(stage).get(retry.partition));
        start(retry.partition, executor);
      }
    }
    while (executor.running.size() < scenario.slots) {
      Optional<Integer> next = pending.stream().filter(task -> !isWithheld(task)).findFirst();
      if (next.isEmpty()) {
        return;
      }
      start(next.get(), executor);
    }
  }

  private void start(int partition, ModelExecutor executor) {
    if (executor.epoch != epoch) {
      executor.epoch = epoch;
      executor.sources = lookUp();
    }
    Attempt attempt = new Attempt();
    attempt.id = nextTask++;
    attempt.partition = partition;
    attempt.executor = executor;
    attempt.sources = executor.sources;
    attempt.endsAtMs = world.nowMs + (fits(attempt) ? plan().durationsMs.get(partition) : 1000);
    pending.remove(partition);
    attempts.merge(partition, 1, Integer::sum);
    executor.running.add(attempt);
    world.checks.onTaskStarted(attempt);
  }

  private Set<ModelExecutor> lookUp() {
    if (published == null) {
      published = new HashSet<>();
      for (ModelExecutor executor : world.executors.values()) {
        if (executor.blocks.stream().anyMatch(it -> it.stage == stage - 1 && !it.isCached)) {
          published.add(executor);
        }
      }
    }
    return published;
  }

  private boolean fits(Attempt attempt) {
    return plan().heaps.get(attempt.partition) <= attempt.executor.size.heap;
  }

  private void end(Attempt attempt) {
    ModelExecutor executor = attempt.executor;
    executor.workedAtMs = world.nowMs;
    used.add(executor);
    widestStage = Math.max(widestStage, used.size());
    if (!fits(attempt)) {
      runOutOfMemory(attempt);
      return;
    }
    executor.running.remove(attempt);
    // A migrating executor stores no cached block, and the task runs again elsewhere.
    if (plan().cachedBytes > 0 && executor.isMigrating) {
      pending.add(attempt.partition);
      return;
    }
    store(executor, plan().outputBytes, false);
    store(executor, plan().cachedBytes, true);
    world.driver.memory.onSucceeded(
        executor.id, stage, attempt.partition, plan().outputBytes > 0, world.nowMs);
    if (--unfinished == 0) {
      // The next stage starts once the last output is registered.
      nextStageAtMs = world.nowMs + plan().pauseMs + ModelStorage.MAX_REGISTRATION_MS;
    }
  }

  private void store(ModelExecutor executor, long bytes, boolean isCached) {
    if (bytes > 0) {
      Block block = new Block();
      block.stage = stage;
      block.bytes = bytes;
      block.isCached = isCached;
      block.isPinned = isCached && plan().isCachePinned;
      block.isChecked = !isCached || !plan().cachesObjects;
      world.storage.add(block, executor);
    }
  }

  private void runOutOfMemory(Attempt attempt) {
    ModelExecutor executor = attempt.executor;
    List<Attempt> victims =
        scenario.isShortageFatal ? List.copyOf(executor.running) : List.of(attempt);
    boolean isFree = world.driver.onShortage(executor, victims);
    failedOn.add(executor);
    for (Attempt victim : victims) {
      executor.running.remove(victim);
      pending.add(victim.partition);
      if (!isFree) {
        world.checks.onCountedFailure(victim);
        isDone |= failures.merge(victim.partition, 1, Integer::sum) >= MAX_FAILURES;
      }
    }
    if (scenario.isShortageFatal) {
      world.end(executor);
    }
  }

  /** Spark repeats the stage for the lost outputs, which gives its tasks new locations. */
  void onLost(ModelExecutor executor, boolean isUnplanned) {
    executor.running.forEach(attempt -> pending.add(attempt.partition));
    executor.running.clear();
    if (published != null && published.contains(executor)) {
      publishMoves();
    }
    if (isUnplanned) {
      redirect();
    }
  }

  private String attemptOf(int partition) {
    return stage + "." + attempts.getOrDefault(partition, 0);
  }

  List<Retry> retries() {
    Set<Integer> open = new HashSet<>(pending);
    world.executors.values().forEach(it -> it.running.forEach(task -> open.add(task.partition)));
    List<Retry> retries = new ArrayList<>();
    for (int partition : world.driver.memory.needs.of(stage).keySet()) {
      if (open.contains(partition)) {
        retries.add(
            new Retry(
                stage,
                partition,
                attemptOf(partition),
                pending.contains(partition),
                Long.MAX_VALUE,
                false));
      }
    }
    return retries;
  }
}
