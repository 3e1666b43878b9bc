import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * Measures the plugin's CPU time on Spark's threads, and its holds of the scheduler's lock.
 *
 * <p>Reading a thread's CPU time is a system call. The probes therefore read it only when control
 * passes between Spark and the plugin, and at both ends of a hold.
 */
public final class Probes {
  /** The CPU time on Spark's threads, by outermost entry point. */
  static final Map<String, Site> ENTRIES = new ConcurrentHashMap<>();

  /** The CPU time under the scheduler's lock, by the method in which the hold began. */
  static final Map<String, Site> HOLDS = new ConcurrentHashMap<>();

  static final LongAdder CLOCK_READS = new LongAdder();

  /** The cost of one reading. Each timed interval on Spark's threads is reduced by it. */
  static final long CLOCK_READ_NS = calibrate();

  /** The threads that have run the plugin's code. */
  static final Map<Thread, State> THREADS = new ConcurrentHashMap<>();

  static volatile Object scheduler;

  private static final ThreadLocal<State> STATE = ThreadLocal.withInitial(State::new);

  /** Jackson writes the public fields. */
  public static final class Site {
    public long calls;
    public double cpuMs;
    public double maxCpuMs;

    synchronized void add(long cpuNs) {
      calls++;
      cpuMs += cpuNs / 1e6;
      maxCpuMs = Math.max(maxCpuMs, cpuNs / 1e6);
    }

    synchronized Site copy() {
      Site copy = new Site();
      copy.calls = calls;
      copy.cpuMs = cpuMs;
      copy.maxCpuMs = maxCpuMs;
      return copy;
    }
  }

  static final class State {
    /** All CPU time of such a thread is the plugin's, so its entries are not timed. */
    final boolean isPluginThread = Plugin.ownsThread(Thread.currentThread().getName());

    /** False outside the plugin, and while the plugin delegates to Spark. */
    boolean isInPlugin;

    private int depth;
    private boolean[] wasInPlugin = new boolean[64];
    private String entry;
    private long entryNs;
    private long switchedNs;

    /** The total CPU time in delegated calls. */
    private long delegatedNs;

    private int monitors;

    /** Null unless a hold is being timed. */
    private String hold;

    /** A hold ends with an entry or with a synchronized block. The other field is then 0. */
    private int holdDepth;

    private int holdMonitors;
    private long holdStartNs;

    State() {
      THREADS.put(Thread.currentThread(), this);
    }

    /** Passes control to the plugin or to Spark. */
    private void switchTo(boolean plugin) {
      if (plugin == isInPlugin) {
        return;
      }
      isInPlugin = plugin;
      if (!isPluginThread) {
        long nowNs = cpuNs();
        if (!plugin) {
          entryNs += Math.max(0, nowNs - switchedNs - CLOCK_READ_NS);
        } else if (depth > 0) {
          delegatedNs += nowNs - switchedNs;
        }
        switchedNs = nowNs;
      }
    }

    private void endHold(long endNs) {
      HOLDS.computeIfAbsent(hold, key -> new Site()).add(endNs - holdStartNs);
      hold = null;
      holdDepth = 0;
      holdMonitors = 0;
    }
  }

  private Probes() {}

  public static void enter(String site, boolean isOverride) {
    State state = STATE.get();
    boolean wasInPlugin = state.isInPlugin;
    state.switchTo(true);
    if (state.depth == 0) {
      state.entry = site;
      state.entryNs = 0;
    } else if (state.depth == state.wasInPlugin.length) {
      state.wasInPlugin = Arrays.copyOf(state.wasInPlugin, 2 * state.depth);
    }
    state.wasInPlugin[state.depth++] = wasInPlugin;
    // The plugin can also call a method of Spark that takes the lock and then calls an override.
    if (state.hold == null && (isOverride || !wasInPlugin) && holdsScheduler()) {
      boolean hasJustSwitched = !wasInPlugin && !state.isPluginThread;
      state.hold = site;
      state.holdDepth = state.depth;
      state.holdStartNs = (hasJustSwitched ? state.switchedNs : cpuNs()) - state.delegatedNs;
    }
  }

  public static void exit() {
    State state = STATE.get();
    boolean staysInPlugin = state.wasInPlugin[state.depth - 1];
    state.switchTo(true); // A delegated call may have thrown an exception.
    state.switchTo(staysInPlugin);
    if (state.holdDepth == state.depth) {
      boolean hasJustSwitched = !staysInPlugin && !state.isPluginThread;
      state.endHold((hasJustSwitched ? state.switchedNs : cpuNs()) - state.delegatedNs);
    }
    if (--state.depth > 0) {
      return;
    }
    if (state.isPluginThread) {
      // The thread may end before the next sample.
      ThreadTimes.record(Thread.currentThread().getId(), Thread.currentThread().getName(), cpuNs());
    } else if (!ThreadTimes.isRigThread(Thread.currentThread().getName())) {
      ENTRIES.computeIfAbsent(state.entry, key -> new Site()).add(state.entryNs);
    }
  }

  public static void pause() {
    State state = STATE.get();
    if (state.depth > 0) {
      state.switchTo(false);
    }
  }

  public static void resume() {
    State state = STATE.get();
    if (state.depth > 0) {
      state.switchTo(true);
    }
  }

  /** The whole block counts as a hold, including its calls of Spark's methods. */
  public static void lock(Object monitor, String site) {
    State state = STATE.get();
    state.monitors++;
    if (monitor == scheduler && state.hold == null) {
      state.hold = site;
      state.holdMonitors = state.monitors;
      state.holdStartNs = cpuNs();
    }
  }

  public static void unlock() {
    State state = STATE.get();
    if (state.holdMonitors == state.monitors--) {
      state.endHold(cpuNs());
    }
  }

  private static boolean holdsScheduler() {
    Object monitor = scheduler;
    return monitor != null && Thread.holdsLock(monitor);
  }

  /** Takes the fastest of several rounds, because the first ones are not compiled yet. */
  private static long calibrate() {
    int reads = 1000;
    long fastestNs = Long.MAX_VALUE;
    for (int round = 0; round < 30; round++) {
      long startNs = cpuNs();
      for (int read = 1; read < reads; read++) {
        cpuNs();
      }
      fastestNs = Math.min(fastestNs, cpuNs() - startNs);
    }
    return fastestNs / reads;
  }

  private static long cpuNs() {
    CLOCK_READS.increment();
    return ThreadTimes.JVM.getCurrentThreadCpuTime();
  }
}
