package org.apache.spark.scheduler.cluster.evenkeel.allocator.departure;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.AppView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.ExecutorView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Options;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Text;

/**
 * Chooses the executors that receive blocks, in one tick. Spark has one list of peers for all
 * migrations, so a new choice also applies to those that are running.
 */
final class PeerChoice {
  /** The name under which Spark lists its fallback storage as one more peer. */
  private static final String FALLBACK_STORAGE = "fallback";

  /** A cautious figure for the time that migrations need beyond their transfers. */
  private static final long OVERHEAD_MS = 6000;

  private final AppView view;
  private final Options options;
  private final Holdings holdings;
  private final Map<String, Leaving> leaving;

  /** The executors that stay for now. */
  private final Set<String> peers = new HashSet<>();

  /** The leaving executors that still have data, and those of them that are sending it. */
  private final List<Leaving> sources;

  private final List<Leaving> sending;

  /** The peers with room under each policy of {@link Holdings}. Each is found on its first use. */
  private Set<String> recipients;

  private Set<String> rescuers;
  private Boolean takesTurns;
  private Boolean isUneven;

  PeerChoice(AppView view, Options options, Map<String, Leaving> leaving) {
    this.view = view;
    this.options = options;
    this.leaving = leaving;
    holdings = new Holdings(view, options);
    for (ExecutorView executor : view.executors.values()) {
      if (executor.isActive
          && !executor.isStarting
          && !leaving.containsKey(executor.id)
          && view.blocks.holdings.containsKey(executor.id)) {
        peers.add(executor.id);
      }
    }
    sources = select(leaving.values(), it -> !it.isStopped && view.blocks.of(it.id).bytes() > 0);
    sending = select(sources, it -> it.departure.isMigrating());
  }

  private static List<Leaving> select(Collection<Leaving> all, Predicate<Leaving> test) {
    return all.stream().filter(test).collect(Collectors.toList());
  }

  Set<String> peers() {
    return peers;
  }

  boolean hasPeer(Leaving executor) {
    if (executor.departure.isMigrating()) {
      return !peers.isEmpty();
    }
    return !(executor.isIdle ? recipients() : rescuers()).isEmpty();
  }

  /** Returns this many peers: those that are {@code kept} already, and then the emptiest ones. */
  List<String> keep(long count, Set<String> kept) {
    if (count == 0) {
      return List.of();
    }
    return peers.stream()
        .sorted(
            Comparator.comparing((String id) -> !kept.contains(id))
                .thenComparing(id -> view.executors.get(id).isUnresponsive)
                .thenComparingLong(id -> view.blocks.of(id).bytes())
                .thenComparing(id -> id))
        .limit(count)
        .collect(Collectors.toList());
  }

  /** Returns whether a migration has to wait for one that is running, or that this plan starts. */
  boolean isAnothersTurn(Leaving executor, DeparturePlan plan) {
    return !executor.departure.isMigrating()
        && !(sending.isEmpty() && plan.migrating.isEmpty())
        && (takesTurns() || (executor.isReplacedForSize() && isUneven()));
  }

  /** Returns whether a few large blocks could overfill a peer, if chance sends them all there. */
  private boolean isUneven() {
    if (isUneven == null) {
      isUneven = !holdings.withstandBadLuck(leaving.keySet(), rescuers());
    }
    return isUneven;
  }

  private Set<String> recipients() {
    if (recipients == null) {
      recipients = holdings.recipients(leaving.keySet(), peers);
    }
    return recipients;
  }

  private Set<String> rescuers() {
    if (rescuers == null) {
      // Spark would try every peer, and so would save blocks that a cautious estimate gives up.
      rescuers = triesAll() ? peers : holdings.rescuers(leaving.keySet(), peers);
      if (rescuers.isEmpty() && !sending.isEmpty()) {
        rescuers = withReservedPeers();
      }
    }
    return rescuers;
  }

  /**
   * A source whose turn has come has taken its empty peer. Returns the peers that were kept empty
   * for the other sources, if those suffice, and the current ones if they would end up no fuller.
   */
  private Set<String> withReservedPeers() {
    Set<String> waiting = new HashSet<>(leaving.keySet());
    sending.forEach(it -> waiting.remove(it.id));
    Set<String> reserved = new HashSet<>(peers);
    reserved.retainAll(view.excludedPeers);
    Set<String> fitting = new HashSet<>(holdings.rescuers(waiting, reserved));
    if (!fitting.isEmpty()) {
      long total = sources.stream().mapToLong(it -> view.blocks.of(it.id).diskBytes).sum();
      long relief = total / fitting.size() - total / (fitting.size() + 1);
      admitted().stream().filter(id -> view.blocks.of(id).diskBytes < relief).forEach(fitting::add);
    }
    return fitting;
  }

  private Set<String> admitted() {
    Set<String> admitted = new HashSet<>(peers);
    admitted.removeAll(view.excludedPeers);
    return admitted;
  }

  private boolean triesAll() {
    return options.migratesOnItsOwn
        && leaving.values().stream().noneMatch(it -> it.departure.isOptional());
  }

  /**
   * Returns whether each source gets an empty peer of its own, one after another. Together, they
   * could send too much to one of those peers. That risk is taken only once the notice leaves just
   * enough time for the remaining sources to move together.
   */
  private boolean takesTurns() {
    if (takesTurns == null) {
      long leftMs = Long.MAX_VALUE;
      for (Leaving source : sources) {
        leftMs = Math.min(leftMs, source.departure.noticeLeftMs(view.nowMs));
      }
      takesTurns =
          sources.size() > 1
              && !triesAll()
              && holdings.isTight(leaving.keySet(), rescuers())
              && 2 * (OVERHEAD_MS + Departure.transferMs(bytesOnBusiestLink())) <= leftMs;
    }
    return takesTurns;
  }

  /** Returns the most that one node would send or receive if all sources started together. */
  private long bytesOnBusiestLink() {
    Map<String, Long> sent = new HashMap<>();
    sources.forEach(it -> sent.merge(nodeOf(it.id), view.blocks.of(it.id).bytes(), Long::sum));
    long total = sent.values().stream().mapToLong(bytes -> bytes).sum();
    long receivers = rescuers().stream().map(this::nodeOf).distinct().count();
    return Math.max(Collections.max(sent.values()), total / receivers);
  }

  private String nodeOf(String id) {
    ExecutorView executor = view.executors.get(id);
    return executor == null ? "" : executor.node;
  }

  /** Adds the exclusions for the migrations that the plan starts, or for those that are running. */
  void restrict(DeparturePlan plan) {
    Set<String> admitted = admitted();
    boolean needsMorePeers =
        sending.stream().anyMatch(it -> admitted.isEmpty() || plan.disrupted.contains(it.id));
    if (!plan.migrating.isEmpty() || needsMorePeers) {
      Set<String> chosen = choose();
      // A running migration keeps its peers if no better ones exist.
      if (chosen.isEmpty() && plan.migrating.isEmpty()) {
        return;
      }
      admitted.stream().filter(id -> !chosen.contains(id)).forEach(plan.excluded::add);
      // Spark lists an executor as a peer before it has finished its start.
      view.executors.values().stream()
          .filter(it -> it.isActive && it.isStarting && !view.excludedPeers.contains(it.id))
          .forEach(it -> plan.excluded.add(it.id));
      chosen.stream().filter(view.excludedPeers::contains).forEach(plan.readmitted::add);
    } else if (!sending.isEmpty() && !triesAll()) {
      List<String> ids = sending.stream().map(it -> it.id).collect(Collectors.toList());
      plan.excluded.addAll(holdings.filled(ids, admitted));
    }
    if (!plan.excluded.isEmpty()) {
      plan.info(
          "Blocks avoid "
              + Text.count(plan.excluded.size(), "more executor")
              + ", which may leave next, are starting, lack room, have another resource profile,"
              + " or don't respond");
    }
    if (options.hasFallbackStorage && !plan.migrating.isEmpty()) {
      // Files in the fallback storage are slower to read, and outlast the application by default.
      boolean isNeeded =
          leaving.values().stream().anyMatch(it -> !it.departure.isOptional())
              || plan.migrating.stream().anyMatch(id -> !leaving.get(id).state.hasPeer);
      if (isNeeded == view.excludedPeers.contains(FALLBACK_STORAGE)) {
        (isNeeded ? plan.readmitted : plan.excluded).add(FALLBACK_STORAGE);
      }
    }
  }

  private Set<String> choose() {
    List<Leaving> moving = select(sources, it -> it.departure.isMigrating());
    if (moving.stream().allMatch(it -> it.isIdle)) {
      return stayers();
    }
    // A rescue has a deadline, so it also uses the executors that may leave next.
    if (moving.stream().anyMatch(it -> it.isIdle) && !recipients().isEmpty()) {
      return recipients();
    }
    return moving.size() == 1 && takesTurns() ? Set.of(Collections.min(rescuers())) : rescuers();
  }

  /** Returns the recipients that would remain if all surplus executors that are idle left too. */
  private Set<String> stayers() {
    List<ExecutorView> idle = new ArrayList<>(view.executors.values());
    idle.removeIf(it -> it.isBusy || !peers.contains(it.id) || !view.blocks.of(it.id).isMovable());
    RemovalOrder.sort(idle, view);
    Map<Integer, Integer> surplus = view.surplus();
    List<String> next = new ArrayList<>();
    for (ExecutorView executor : idle) {
      if (surplus.merge(executor.profile, -1, Integer::sum) >= 0) {
        next.add(executor.id);
      }
    }
    return new Stayers(holdings, next, peers, leaving.keySet()).recipients;
  }
}
