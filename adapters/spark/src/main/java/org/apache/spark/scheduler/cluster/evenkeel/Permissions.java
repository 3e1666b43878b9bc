package org.apache.spark.scheduler.cluster.evenkeel;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.spark.SparkException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the permissions without which Evenkeel would do worse than Spark's allocator. Spark needs only {@code create}
 * on claims, can work without {@code list} or {@code delete} on pods, and fails at startup without {@code watch}.
 */
final class Permissions {
  private static final Logger LOG = LoggerFactory.getLogger(Permissions.class);

  private Permissions() {}

  static void checkPods(KubernetesClient client) throws SparkException {
    check(client, "pods", List.of("list", "watch", "delete"));
  }

  static void checkClaims(KubernetesClient client) throws SparkException {
    check(client, "persistentvolumeclaims", List.of("list", "get", "delete"));
  }

  /** Logs a missing permission to resize pods, which only delays retries. Returns false if it is missing. */
  static boolean checkResize(KubernetesClient client) throws IOException {
    boolean isDenied = isDenied(client, "patch", "pods/resize");
    if (isDenied) {
      LOG.info("The driver's Role does not allow patch on pods/resize, so a task that runs out of memory has to wait for a new executor");
    }
    return !isDenied;
  }

  private static void check(KubernetesClient client, String resource, List<String> verbs) throws SparkException {
    List<String> denied = new ArrayList<>();
    try {
      for (String verb : verbs) {
        if (isDenied(client, verb, resource)) {
          denied.add(verb);
        }
      }
    } catch (IOException | RuntimeException e) {
      // By default every user may ask. If not, Evenkeel reports a missing permission when it needs it.
      LOG.debug("Cannot review the driver's permissions", e);
    }
    if (!denied.isEmpty()) {
      throw new SparkException("the driver's Role does not allow " + String.join(", ", denied) + " on " + resource);
    }
  }

  /** Sends plain JSON, because loading the client's model classes would delay the first executor. */
  private static boolean isDenied(KubernetesClient client, String verb, String resource) throws IOException {
    ObjectNode review = Fleet.JSON.createObjectNode().put("apiVersion", "authorization.k8s.io/v1").put("kind", "SelfSubjectAccessReview");
    String[] path = resource.split("/");
    review.putObject("spec").putObject("resourceAttributes").put("namespace", client.getNamespace()).put("verb", verb)
        .put("resource", path[0]).put("subresource", path.length > 1 ? path[1] : "");
    String response = client.raw("/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", "POST", review.toString());
    JsonNode status = Fleet.JSON.readTree(String.valueOf(response)).path("status");
    return status.isObject() && !status.path("allowed").asBoolean();
  }
}
