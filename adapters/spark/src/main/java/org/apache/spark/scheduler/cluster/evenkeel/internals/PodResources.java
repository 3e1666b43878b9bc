package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.lang.reflect.Method;
import java.util.List;
import org.apache.spark.deploy.k8s.KubernetesExecutorSpec;
import org.apache.spark.scheduler.cluster.evenkeel.common.Scala;

/**
 * Reads the objects that Spark's feature steps create beside a pod. The method's return type
 * differs between Scala 2.12 and 2.13.
 */
@Patch(neededBy = Patch.Feature.ALLOCATOR)
public final class PodResources {
  private static final Method RESOURCES =
      Members.method(KubernetesExecutorSpec.class, "executorKubernetesResources");

  private PodResources() {}

  public static List<?> of(KubernetesExecutorSpec spec) {
    return Scala.toList((scala.collection.Iterable<?>) Members.call(RESOURCES, spec));
  }
}
