package org.apache.spark.scheduler.cluster.evenkeel;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.spark.resource.ResourceProfile;

/**
 * Executors hired from a pool. Each is represented by a local {@code evenkeel hire} process, which relays the
 * executor's output and exits when the executor does.
 */
final class PoolExecutors extends LocalExecutors {
  private final List<String> hireCommand = new ArrayList<>();

  /** {@code pool} is the pool's name or URL, and {@code binary} is the path of {@code evenkeel}. */
  PoolExecutors(Launch launch, Path dir, String binary, String pool) {
    super(launch, dir);
    hireCommand.addAll(List.of(binary, "hire", pool));
    String group = launch.conf.get("spark.evenkeel.pool.group", "");
    if (!group.isEmpty()) {
      hireCommand.add("--group=" + group);
    }
    String token = launch.conf.get("spark.evenkeel.pool.token.file", "");
    if (!token.isEmpty()) {
      hireCommand.add("--token-file=" + Path.of(token.replaceFirst("^~(?=/)", System.getProperty("user.home"))).toAbsolutePath());
    }
  }

  @Override
  public ObjectNode fleetSettings() {
    ObjectNode fleet = super.fleetSettings();
    // If the pool has no free executor, wait indefinitely for one.
    fleet.putObject("config").put("register_timeout", "never");
    return fleet;
  }

  @Override
  public ObjectNode group(ResourceProfile profile) {
    Map<String, String> variables = variables();
    List<String> command = new ArrayList<>();
    hireCommand.forEach(arg -> command.add(Launch.escape(arg)));
    // Pass only the names: some values are secrets, and every local user can read a command line.
    variables.keySet().forEach(name -> command.add(Launch.escape("--env=" + name)));
    command.add("--");
    command.addAll(launch.options());
    command.add("--");
    command.addAll(arguments(profile));
    return group(command, variables);
  }
}
