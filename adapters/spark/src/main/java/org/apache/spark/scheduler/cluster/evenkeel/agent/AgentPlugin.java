package org.apache.spark.scheduler.cluster.evenkeel.agent;

import java.util.Map;
import org.apache.spark.api.plugin.DriverPlugin;
import org.apache.spark.api.plugin.ExecutorPlugin;
import org.apache.spark.api.plugin.PluginContext;
import org.apache.spark.api.plugin.SparkPlugin;

/**
 * Starts the {@link Agent} from one of the application's jars. This class is public only for Spark;
 * see {@link AgentSetup}.
 */
public final class AgentPlugin implements SparkPlugin, ExecutorPlugin {
  @Override
  public DriverPlugin driverPlugin() {
    return null;
  }

  @Override
  public ExecutorPlugin executorPlugin() {
    return this;
  }

  @Override
  public void init(PluginContext context, Map<String, String> settings) {
    Agent.start();
    Agent.awaitStart();
  }
}
