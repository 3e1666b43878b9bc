package org.apache.spark.scheduler.cluster.evenkeel.master;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.spark.resource.ResourceProfile;
import org.apache.spark.scheduler.cluster.evenkeel.common.ExecutorProvider;
import org.apache.spark.scheduler.cluster.evenkeel.common.Fleet;

/**
 * Base class for fleets of local processes. The processes inherit the driver's environment, as in Spark's local modes.
 */
abstract class LocalExecutors implements ExecutorProvider {
  final Launch launch;
  private final Path dir;

  /** The processes' state and logs are stored under {@code dir}. */
  LocalExecutors(Launch launch, Path dir) {
    this.launch = launch;
    this.dir = dir;
  }

  @Override
  public List<String> options() {
    return List.of("--cluster", "process", "--state", dir.resolve("state").toString());
  }

  @Override
  public ObjectNode fleetSettings() {
    return Fleet.JSON.createObjectNode().put("cluster", "process");
  }

  @Override
  public Path logFile(String executor) {
    return dir.resolve("state/pods").resolve(launch.application + "-exec-" + executor).resolve("log");
  }

  /** Returns the arguments of a Spark executor, except for its host name. */
  final List<String> arguments(ResourceProfile profile) {
    return List.of("--driver-url", Launch.escape(launch.driverUrl()), "--executor-id", Launch.NUMBER,
        "--cores", String.valueOf(launch.cores(profile)), "--app-id", Launch.escape(launch.application),
        "--resourceProfileId", String.valueOf(profile.id()));
  }

  /** Returns the environment variables of a Spark executor. */
  final Map<String, String> variables() {
    Map<String, String> variables = launch.environment();
    variables.putAll(launch.secrets());
    variables.put("SPARK_LOG_URL_LOG", LogServlet.link(Launch.NUMBER));
    return variables;
  }

  /** Returns a group of processes that run this command with these environment variables. */
  static ObjectNode group(List<String> command, Map<String, String> variables) {
    ObjectNode group = Fleet.JSON.createObjectNode().put("own_folder", true).put("inherit_env", "all");
    // Use a short grace period, so that executors exit soon after the driver is killed.
    ObjectNode spec = group.putObject("template").putObject("spec").put("terminationGracePeriodSeconds", 5);
    ObjectNode container = spec.putArray("containers").addObject().put("name", "executor").put("image", "none");
    command.forEach(container.putArray("command")::add);
    ArrayNode env = container.putArray("env");
    variables.forEach((name, value) -> env.addObject().put("name", name).put("value", value));
    return group;
  }
}
