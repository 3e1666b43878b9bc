import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** The CPU time of the Java threads. The JVM's compilers and garbage collector are not included. */
final class ThreadTimes {
  static final ThreadMXBean JVM = ManagementFactory.getThreadMXBean();
  private static final Pattern NUMBER = Pattern.compile("[-#]?\\d+");

  // By thread id.
  private static final Map<Long, String> NAMES = new HashMap<>();
  private static final Map<Long, Long> LATEST_NS = new HashMap<>();
  private static final Map<Long, Long> BASELINE_NS = new HashMap<>();

  private ThreadTimes() {}

  /** The scripted executors are the only clients of Spark's RPC in this JVM. */
  static boolean isRigThread(String name) {
    return name.startsWith("rig-")
        || name.startsWith("rpc-client")
        || name.startsWith("netty-rpc-connection");
  }

  /** Must be called at intervals, because the JVM forgets a thread that has ended. */
  static void sample() {
    for (ThreadInfo thread : JVM.getThreadInfo(JVM.getAllThreadIds())) {
      if (thread != null) {
        long id = thread.getThreadId();
        record(id, thread.getThreadName(), JVM.getThreadCpuTime(id));
      }
    }
  }

  static synchronized void record(long id, String name, long cpuNs) {
    NAMES.put(id, name);
    LATEST_NS.merge(id, Math.max(0, cpuNs), Math::max);
  }

  static synchronized void reset() {
    BASELINE_NS.putAll(LATEST_NS);
  }

  /** Returns the milliseconds since the reset. The threads of a pool share one entry. */
  static synchronized Map<String, Double> byName() {
    Map<String, Double> totals = new TreeMap<>();
    LATEST_NS.forEach(
        (id, cpuNs) -> {
          long spentNs = cpuNs - BASELINE_NS.getOrDefault(id, 0L);
          if (spentNs > 0) {
            totals.merge(NUMBER.matcher(NAMES.get(id)).replaceAll(""), spentNs / 1e6, Double::sum);
          }
        });
    return totals;
  }
}
