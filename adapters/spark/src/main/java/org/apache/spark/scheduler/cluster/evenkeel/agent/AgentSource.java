package org.apache.spark.scheduler.cluster.evenkeel.agent;

import com.codahale.metrics.MetricRegistry;
import org.apache.spark.metrics.source.Source;

/**
 * Starts the {@link Agent} from the executor's class path. This class is public only for Spark; see
 * {@link AgentSetup}.
 */
public final class AgentSource implements Source {
  private final MetricRegistry registry = new MetricRegistry();

  public AgentSource() {
    Agent.start();
  }

  @Override
  public String sourceName() {
    return "evenkeel";
  }

  @Override
  public MetricRegistry metricRegistry() {
    return registry;
  }
}
