package dev.evenkeel.spark;

import io.fabric8.kubernetes.client.KubernetesClient;
import java.util.List;
import org.apache.spark.SecurityManager;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkException;
import org.apache.spark.resource.ResourceProfile;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.InvalidSettingException;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.PodAllocator;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.pods.DecommissionSetup;
import org.apache.spark.scheduler.cluster.evenkeel.common.Policies;
import org.apache.spark.scheduler.cluster.evenkeel.common.Settings;
import org.apache.spark.scheduler.cluster.evenkeel.internals.MigrationGuards;
import org.apache.spark.scheduler.cluster.evenkeel.internals.ResizePlugins;
import org.apache.spark.scheduler.cluster.k8s.ExecutorPodsAllocator;
import org.apache.spark.scheduler.cluster.k8s.ExecutorPodsSnapshotsStore;
import org.apache.spark.scheduler.cluster.k8s.KubernetesClusterSchedulerBackend;
import org.apache.spark.scheduler.cluster.k8s.KubernetesExecutorBuilder;
import org.apache.spark.util.Clock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.collection.immutable.Map;

/**
 * Lets Evenkeel manage the executor pods of a {@code k8s://} application. Select it with
 * {@code spark.kubernetes.allocation.pods.allocator=dev.evenkeel.spark.Allocator}.
 *
 * <p>If Evenkeel cannot honor a Spark setting or fails to start, this class behaves as its superclass, Spark's own allocator.
 * It inherits instead of delegating because Spark enables some features only for instances of that class. An invalid
 * {@code spark.evenkeel.*} setting fails the driver.
 */
public final class Allocator extends ExecutorPodsAllocator {
  private static final Logger LOG = LoggerFactory.getLogger(Allocator.class);

  /** Null after a hand-over to Spark's allocator. */
  private final PodAllocator evenkeel;
  private final boolean migratesOnItsOwn;
  /** Thrown by {@link #start}. Spark would wrap an exception of the constructor, and leave its Kubernetes client running. */
  private InvalidSettingException invalidSetting;

  /** Called by Spark, through reflection. */
  public Allocator(SparkConf conf, SecurityManager security, KubernetesExecutorBuilder steps, KubernetesClient client,
      ExecutorPodsSnapshotsStore snapshots, Clock clock) throws InterruptedException {
    super(conf, security, steps, client, snapshots, clock);
    migratesOnItsOwn = DecommissionSetup.migratesOnItsOwn(conf);
    PodAllocator started = null;
    try {
      started = new PodAllocator(conf, security, steps, client, driverPod());
      LOG.info("Evenkeel manages the executor pods ({})", started);
    } catch (InterruptedException e) {
      throw e;
    } catch (InvalidSettingException e) {
      invalidSetting = e;
    } catch (Exception | LinkageError e) {
      String reason = e instanceof SparkException ? String.valueOf(e.getMessage()) : e.toString();
      LOG.warn("Evenkeel hands over to Spark's allocator: {}", reason.replaceAll("\\s*\\R\\s*", " "));
      List<String> features = Settings.optionalFeatures(conf);
      if (!features.isEmpty()) {
        LOG.warn("Spark's allocator ignores these settings: {}", String.join(", ", features));
      }
      LOG.debug("The cause of the hand-over", e);
      conf.set("spark.kubernetes.allocation.pods.allocator", "direct");
    }
    evenkeel = started;
  }

  /** Keeps the logger name of Spark's own messages after a hand-over. */
  @Override
  public String logName() {
    return ExecutorPodsAllocator.class.getName();
  }

  @Override
  public void start(String applicationId, KubernetesClusterSchedulerBackend backend) {
    if (invalidSetting != null) {
      throw invalidSetting;
    }
    // After a hand-over, the option still enables Spark's migration.
    if (new Policies(backend.conf()).decommissions) {
      MigrationGuards.install(backend, migratesOnItsOwn);
    }
    if (evenkeel == null) {
      super.start(applicationId, backend);
      ResizePlugins.enable(backend);
    } else {
      evenkeel.start(backend);
    }
  }

  @Override
  public void setTotalExpectedExecutors(Map<ResourceProfile, Object> totals) {
    if (evenkeel == null) {
      super.setTotalExpectedExecutors(totals);
    } else {
      evenkeel.setTargets(totals);
    }
  }

  @Override
  public boolean isDeleted(String executorId) {
    return evenkeel == null ? super.isDeleted(executorId) : evenkeel.isDeleted(executorId);
  }

  @Override
  public void stop(String applicationId) {
    // Spark's allocator deletes the application's pods by label, which also covers any that Evenkeel has left.
    if (evenkeel == null || !evenkeel.stop()) {
      super.stop(applicationId);
    }
  }
}
