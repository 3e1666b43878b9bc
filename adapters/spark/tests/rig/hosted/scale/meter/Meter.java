import com.codahale.metrics.Counter;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.spark.SparkContext;

/** Collects the measurements of one phase at a time. bench/scale_report.py reads its records. */
final class Meter {
  private final SparkContext sc;
  private final Counts counts;
  private final StackSampler stacks = new StackSampler();
  private final ScheduledExecutorService samplers =
      Executors.newSingleThreadScheduledExecutor(task -> new Thread(task, "rig-meter"));
  private volatile Throwable error;
  private long startNs;
  private double childCpuMsBefore;
  private long droppedEventsBefore;

  Meter(SparkContext sc, Counts counts, boolean samplesStacks) {
    this.sc = sc;
    this.counts = counts;
    Probes.scheduler = sc.taskScheduler();
    RetainedLocations locations = new RetainedLocations(sc);
    every(200, () -> counts.max("retained locations MB", locations.sample() / 1e6));
    every(1000, ThreadTimes::sample);
    if (samplesStacks) {
      every(StackSampler.INTERVAL_MS, stacks::sample);
    }
  }

  void begin() {
    childCpuMsBefore = childCpuMs();
    droppedEventsBefore = droppedEvents();
    ThreadTimes.sample();
    ThreadTimes.reset();
    Probes.ENTRIES.clear();
    Probes.HOLDS.clear();
    Probes.CLOCK_READS.reset();
    stacks.methods.clear();
    stacks.lines.clear();
    counts.clear();
    startNs = System.nanoTime();
  }

  double seconds() {
    return (System.nanoTime() - startNs) / 1e9;
  }

  Map<String, Object> end() {
    if (error != null || ProbeAgent.error != null) {
      Throwable cause = error == null ? ProbeAgent.error : error;
      throw new IllegalStateException("the meter has failed: " + cause, cause);
    }
    ThreadTimes.sample();
    Map<String, Double> threads = ThreadTimes.byName();
    Map<String, Probes.Site> entries = copy(Probes.ENTRIES);
    double borrowedMs = entries.values().stream().mapToDouble(site -> site.cpuMs).sum();
    double clockMs = Probes.CLOCK_READS.sum() * Probes.CLOCK_READ_NS / 1e6;
    counts.add("driver CPU ms", sum(threads, name -> !ThreadTimes.isRigThread(name)) - clockMs);
    counts.add("plugin CPU ms", sum(threads, Plugin::ownsThread) + borrowedMs);
    counts.add("rig CPU ms", sum(threads, ThreadTimes::isRigThread));
    counts.add("clock CPU ms", clockMs);
    counts.add("child CPU ms", childCpuMs() - childCpuMsBefore);
    counts.add("dropped events", droppedEvents() - droppedEventsBefore);
    Map<String, Object> record = new HashMap<>();
    record.put("seconds", seconds());
    record.put("counts", counts.snapshot());
    record.put("threads", threads);
    record.put("entries", entries);
    record.put("holds", copy(Probes.HOLDS));
    record.put("sampled methods", stacks.methods.snapshot());
    record.put("sampled lines", stacks.lines.snapshot());
    return record;
  }

  private static Map<String, Probes.Site> copy(Map<String, Probes.Site> sites) {
    Map<String, Probes.Site> copies = new TreeMap<>();
    sites.forEach((name, site) -> copies.put(name, site.copy()));
    return copies;
  }

  private static double sum(Map<String, Double> threads, Predicate<String> filter) {
    return threads.keySet().stream().filter(filter).mapToDouble(threads::get).sum();
  }

  private void every(long intervalMs, Runnable sampler) {
    samplers.scheduleWithFixedDelay(
        () -> {
          try {
            sampler.run();
          } catch (RuntimeException e) {
            error = e;
          }
        },
        0,
        intervalMs,
        TimeUnit.MILLISECONDS);
  }

  /** The driver's only child process is evenkeel. */
  private static double childCpuMs() {
    return ProcessHandle.current()
        .descendants()
        .mapToLong(child -> child.info().totalCpuDuration().orElse(Duration.ZERO).toMillis())
        .sum();
  }

  private long droppedEvents() {
    return sc
        .listenerBus()
        .metrics()
        .metricRegistry()
        .getCounters((name, metric) -> name.endsWith("numDroppedEvents"))
        .values()
        .stream()
        .mapToLong(Counter::getCount)
        .sum();
  }
}
