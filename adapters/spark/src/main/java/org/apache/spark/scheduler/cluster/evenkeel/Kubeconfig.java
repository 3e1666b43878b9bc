package org.apache.spark.scheduler.cluster.evenkeel;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.NamedContext;
import io.fabric8.kubernetes.client.Config;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Base64;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.spark.SparkConf;

/** Gives Evenkeel the API server and the credentials that Spark's Kubernetes client uses. */
final class Kubeconfig {
  private static final String NAME = "evenkeel-spark";

  private Kubeconfig() {}

  /** Writes a kubeconfig into {@code dir}, and returns the environment variables that select it. */
  static Map<String, String> write(SparkConf conf, Config client, Path dir) throws IOException {
    String prefix = conf.getBoolean("spark.kubernetes.submitInDriver", false)
        ? "spark.kubernetes.authenticate.driver.mounted."
        : "spark.kubernetes.authenticate.";
    boolean hasCredentials =
        Stream.of("oauthToken", "oauthTokenFile", "clientKeyFile", "clientCertFile").anyMatch(key -> conf.contains(prefix + key));
    NamedContext context = client.getCurrentContext();
    String contextUser = context == null || context.getContext() == null ? null : context.getContext().getUser();
    // Refer to the user in Spark's kubeconfig instead of copying a token, so that credential plugins keep renewing it.
    boolean usesContextUser = contextUser != null && !hasCredentials && client.getImpersonateUsername() == null;

    ObjectNode json = Fleet.JSON.createObjectNode().put("apiVersion", "v1").put("kind", "Config").put("current-context", NAME);
    json.putArray("clusters").addObject().put("name", NAME).set("cluster", cluster(client));
    json.putArray("contexts").addObject().put("name", NAME).putObject("context")
        .put("cluster", NAME).put("user", usesContextUser ? contextUser : NAME);
    if (!usesContextUser) {
      json.putArray("users").addObject().put("name", NAME).set("user", user(conf, prefix, client));
    }
    Path file = Files.createFile(dir.resolve("kubeconfig"), PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    Fleet.JSON.writeValue(file.toFile(), json);
    return Map.of("KUBECONFIG", usesContextUser ? file + File.pathSeparator + sparkKubeconfig() : file.toString());
  }

  /** Returns the kubeconfig files that Spark's client has read. */
  private static String sparkKubeconfig() {
    String home = System.getenv().getOrDefault("HOME", System.getProperty("user.home"));
    return System.getProperty("kubeconfig", System.getenv().getOrDefault("KUBECONFIG", home + "/.kube/config"));
  }

  private static ObjectNode cluster(Config client) {
    ObjectNode cluster = Fleet.JSON.createObjectNode().put("server", client.getMasterUrl().replaceAll("/+$", ""));
    if (client.isTrustCerts()) {
      cluster.put("insecure-skip-tls-verify", true);
    } else {
      putPem(cluster, "certificate-authority", client.getCaCertData(), client.getCaCertFile());
    }
    // With exceptions, the proxy comes from HTTPS_PROXY and NO_PROXY, which Evenkeel inherits.
    if (client.getHttpsProxy() != null && (client.getNoProxy() == null || client.getNoProxy().length == 0)) {
      cluster.put("proxy-url", client.getHttpsProxy());
    }
    return cluster;
  }

  private static ObjectNode user(SparkConf conf, String prefix, Config client) {
    ObjectNode user = Fleet.JSON.createObjectNode();
    putPem(user, "client-certificate", client.getClientCertData(), client.getClientCertFile());
    putPem(user, "client-key", client.getClientKeyData(), client.getClientKeyFile());
    // Pass tokens as files where possible, because the kubelet rotates them.
    String serviceAccountToken = Config.KUBERNETES_SERVICE_ACCOUNT_TOKEN_PATH;
    if (conf.contains(prefix + "oauthTokenFile")) {
      user.put("tokenFile", absolute(conf.get(prefix + "oauthTokenFile")));
    } else if (client.getOauthToken() != null) {
      user.put("token", client.getOauthToken().strip());
    } else if (client.getCurrentContext() == null && Files.isReadable(Path.of(serviceAccountToken))) {
      user.put("tokenFile", serviceAccountToken);
    } else if (client.getAutoOAuthToken() != null) {
      user.put("token", client.getAutoOAuthToken().strip());
    }
    if (client.getImpersonateUsername() != null) {
      user.put("as", client.getImpersonateUsername());
      Stream.ofNullable(client.getImpersonateGroups()).flatMap(Stream::of).filter(group -> !group.isEmpty())
          .forEach(group -> user.withArray("as-groups").add(group));
    }
    return user;
  }

  /** As in Spark's client, inline data takes precedence over a file, and is either PEM or PEM in Base64. */
  private static void putPem(ObjectNode parent, String key, String data, String file) {
    if (data != null) {
      parent.put(key + "-data", data.contains("-----BEGIN") ? Base64.getEncoder().encodeToString(data.getBytes(StandardCharsets.UTF_8)) : data);
    } else if (file != null) {
      parent.put(key, absolute(file));
    }
  }

  private static String absolute(String path) {
    return Path.of(path).toAbsolutePath().toString();
  }
}
