import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Samples the stacks of the threads that run the plugin's code. Each sample pauses the JVM. */
final class StackSampler {
  static final long INTERVAL_MS = 10;

  /** By method of the plugin, including its callees. */
  final Counts methods = new Counts();

  /** By the plugin's innermost line, and the method that this line has called. */
  final Counts lines = new Counts();

  private final Map<Thread, Long> lastCpuNs = new HashMap<>();

  void sample() {
    Probes.THREADS.forEach(
        (thread, state) -> {
          long cpuNs = ThreadTimes.JVM.getThreadCpuTime(thread.getId());
          Long lastNs = lastCpuNs.put(thread, cpuNs);
          // The weight is CPU time, because a thread that waits for a socket is also runnable.
          if (lastNs != null
              && cpuNs > lastNs
              && state.isInPlugin
              && thread.getState() == Thread.State.RUNNABLE) {
            add(Arrays.asList(thread.getStackTrace()), (cpuNs - lastNs) / 1e6);
          }
        });
  }

  private void add(List<StackTraceElement> stack, double cpuMs) {
    List<StackTraceElement> own =
        stack.stream()
            .filter(frame -> Plugin.ownsClass(frame.getClassName()) && frame.getFileName() != null)
            .collect(Collectors.toList());
    if (own.isEmpty()) {
      return;
    }
    own.stream().map(StackSampler::name).distinct().forEach(name -> methods.add(name, cpuMs));
    int innermost = stack.indexOf(own.get(0));
    String callee = innermost == 0 ? "" : " > " + name(stack.get(innermost - 1));
    lines.add(name(own.get(0)) + ":" + own.get(0).getLineNumber() + callee, cpuMs);
  }

  private static String name(StackTraceElement frame) {
    return Plugin.withoutPackage(frame.getClassName()) + "." + frame.getMethodName();
  }
}
