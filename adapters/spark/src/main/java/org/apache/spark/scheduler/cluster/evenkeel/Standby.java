package org.apache.spark.scheduler.cluster.evenkeel;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.spark.executor.CoarseGrainedExecutorBackend;
import org.apache.spark.scheduler.cluster.evenkeel.internals.Fields;
import org.apache.spark.scheduler.cluster.evenkeel.master.StandbyClient;
import org.apache.spark.scheduler.cluster.evenkeel.master.WarmPython;
import org.apache.spark.scheduler.cluster.evenkeel.master.Warmup;
import org.apache.spark.util.Utils$;

/**
 * The main class of a pool executor, started by {@code spark-submit evenkeel-spark.jar}. It preloads Spark, waits until
 * a client hires it, and then runs as an executor of that client's application. The client passes JVM options, {@code
 * --}, and the arguments of the Spark executor.
 */
public final class Standby {
  /** Held in a static field so that the Python process lives as long as this JVM. */
  private static WarmPython python;

  private Standby() {}

  /** Preloads Spark and the given Python modules, waits to be hired, and runs the executor. */
  public static void main(String[] modules) throws IOException, InterruptedException, ReflectiveOperationException {
    Map<String, String> environment = mutableEnvironment();
    StandbyClient pool = new StandbyClient(environment);
    // Clear the properties set by spark-submit, which do not belong to the client's application.
    System.getProperties().keySet().removeIf(name -> name.toString().matches("spark\\.(app\\..*|master|jars|submit\\..*|driver\\..*)"));
    python = new WarmPython(modules);
    // Java ignores TMPDIR, which the pool removes with the executor. Spark's block and download directories must be in it.
    if (!environment.getOrDefault("TMPDIR", "").isEmpty()) {
      System.setProperty("java.io.tmpdir", environment.get("TMPDIR"));
    }
    // The warm-up makes Spark advertise this machine's name instead of its address, but other pods cannot resolve a pod's name.
    String host = Utils$.MODULE$.localHostName();
    Warmup.main(new String[0]);
    Utils$.MODULE$.setCustomHostname(host);
    Utils$.MODULE$.clearLocalRootDirs();
    python.await();
    JsonNode assignment = pool.awaitAssignment();
    assignment.path("env").fields().forEachRemaining(variable -> environment.put(variable.getKey(), variable.getValue().asText()));
    python.configure(environment);
    List<String> args = new ArrayList<>();
    assignment.path("args").forEach(arg -> args.add(arg.asText()));
    int separator = args.indexOf("--");
    for (String option : args.subList(0, Math.max(0, separator))) {
      if (option.startsWith("-D")) {
        String[] property = option.substring(2).split("=", 2);
        System.setProperty(property[0], property.length > 1 ? property[1] : "");
      }
    }
    CoarseGrainedExecutorBackend.main(args.subList(separator + 1, args.size()).toArray(String[]::new));
  }

  /**
   * Returns a mutable view of this process's environment. Spark reads its secrets from it and passes it on to Python.
   */
  @SuppressWarnings("unchecked")
  private static Map<String, String> mutableEnvironment() throws ReflectiveOperationException {
    return (Map<String, String>) Fields.get(System.getenv(), "m");
  }
}
