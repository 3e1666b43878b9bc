package org.apache.spark.scheduler.cluster.evenkeel.agent;

import static org.apache.spark.scheduler.cluster.evenkeel.common.Fixtures.conf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.apache.spark.SparkConf;
import org.junit.jupiter.api.Test;

/** Tests that the agent is a plugin only if executors are certain to have its class. */
final class AgentSetupTest {
  private static final String JAR = "evenkeel-spark.jar";

  @Test
  void aJarThatTheDriverServesIsAddedToThePluginsOnce() {
    SparkConf conf =
        conf(AgentSetup.INITIAL_JARS, "spark://driver/jars/app.jar,spark://driver/jars/" + JAR)
            .set(AgentSetup.PLUGINS, "Own");
    assertTrue(isPlugin(conf));
    assertTrue(isPlugin(conf));
    assertEquals("Own," + AgentPlugin.class.getName(), conf.get(AgentSetup.PLUGINS));
  }

  @Test
  void aJarInTheImageIsAPluginOnlyIfTheDriverHasTheSameImage() {
    SparkConf conf =
        conf(AgentSetup.INITIAL_JARS, "file:/opt/" + JAR)
            .set("spark.kubernetes.container.image", "spark:2");
    assertFalse(isPlugin(conf.clone()));
    conf.set("spark.kubernetes.submitInDriver", "true");
    assertTrue(isPlugin(conf.clone()));
    assertFalse(isPlugin(conf.set("spark.kubernetes.executor.container.image", "spark:1")));
  }

  @Test
  void aJarOnTheDriversClassPathIsAMetricsSource() {
    assertFalse(isPlugin(conf()));
    assertFalse(isPlugin(conf(AgentSetup.INITIAL_JARS, "spark://driver/jars/not-" + JAR)));
  }

  @Test
  void reroutingDependsOnWhatTheShuffleManagerSupports() {
    SparkConf conf = conf("spark.shuffle.manager", "org.example.ShuffleManager");
    assertNull(AgentSetup.conflict(conf, ShuffleSupport.MIGRATABLE));
    assertEquals("spark.shuffle.manager", AgentSetup.conflict(conf, ShuffleSupport.NONE));
    assertEquals(
        "spark.shuffle.service.enabled",
        AgentSetup.conflict(conf("spark.shuffle.service.enabled", "true"), ShuffleSupport.LOCAL));
  }

  @Test
  void aDiskKeepsAReserveForTheKubelet() {
    assertEquals(350, Disk.room(500, 1000));
    assertEquals(1, Disk.room(100, 1000));
  }

  private static boolean isPlugin(SparkConf conf) {
    AgentSetup.configureExecutors(conf, JAR);
    assertEquals(
        conf.contains(AgentSetup.SOURCE),
        !conf.get(AgentSetup.PLUGINS, "").contains("AgentPlugin"));
    return !conf.contains(AgentSetup.SOURCE);
  }
}
