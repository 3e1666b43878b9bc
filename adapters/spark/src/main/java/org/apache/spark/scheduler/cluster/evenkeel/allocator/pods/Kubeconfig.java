package org.apache.spark.scheduler.cluster.evenkeel.allocator.pods;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.fabric8.kubernetes.api.model.NamedContext;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.utils.Utils;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkException;
import org.apache.spark.scheduler.cluster.evenkeel.common.Fleet;
import org.apache.spark.scheduler.cluster.evenkeel.common.PrivateFile;

/**
 * Gives Evenkeel the API server and the identity that Spark's Kubernetes client uses. A credential that Spark's client
 * would renew is passed by reference, never copied.
 */
public final class Kubeconfig implements AutoCloseable {
  private static final String NAME = "evenkeel-spark";
  /** The client's own options (system properties or environment variables) that change the kubeconfig's user. */
  private static final List<String> USER_OPTIONS = List.of("kubernetes.impersonate.username", "kubernetes.auth.basic.username",
      "kubernetes.certs.client.file", "kubernetes.certs.client.data", "kubernetes.certs.client.key.file", "kubernetes.certs.client.key.data");
  /** The keys of a kubeconfig's user that Evenkeel honors, like kubectl, but Spark's client ignores. */
  private static final List<String> IGNORED_KEYS = List.of("tokenFile", "as", "as-uid", "as-groups", "as-user-extra");

  /** The environment variables that select the file. */
  public final Map<String, String> environment;
  private final PrivateFile file;

  /** Throws, naming the reason, if Evenkeel could not keep the same credentials as Spark's client. */
  public Kubeconfig(SparkConf conf, Config client) throws SparkException, IOException, InterruptedException {
    if (Utils.isNotNullOrEmpty(client.getKeyStoreFile())) {
      throw new SparkException("kubernetes.keystore.file is set");
    }
    String prefix = conf.getBoolean("spark.kubernetes.submitInDriver", false)
        ? "spark.kubernetes.authenticate.driver.mounted."
        : "spark.kubernetes.authenticate.";
    NamedContext context = client.getCurrentContext();
    String contextUser = context == null || context.getContext() == null ? null : context.getContext().getUser();
    // Spark's client never renews a token that it was given directly.
    boolean hasFixedToken = client.getOauthToken() != null || isSet(Config.KUBERNETES_OAUTH_TOKEN_SYSTEM_PROPERTY);
    boolean usesContextUser = contextUser != null && !hasFixedToken && canReferTo(contextUser, conf, prefix);

    ObjectNode json = Fleet.JSON.createObjectNode().put("apiVersion", "v1").put("kind", "Config").put("current-context", NAME);
    json.putArray("clusters").addObject().put("name", NAME).set("cluster", cluster(client));
    json.putArray("contexts").addObject().put("name", NAME).putObject("context")
        .put("cluster", NAME).put("user", usesContextUser ? contextUser : NAME);
    if (!usesContextUser) {
      json.putArray("users").addObject().put("name", NAME).set("user", user(conf, prefix, client, hasFixedToken));
    }
    file = PrivateFile.create(Fleet.JSON.writeValueAsBytes(json));
    environment = Map.of("KUBECONFIG", usesContextUser ? file.path + File.pathSeparator + sparkKubeconfig() : file.path.toString());
  }

  /** Deletes the file. */
  @Override
  public void close() {
    file.close();
  }

  /**
   * Returns whether Spark's client uses this user of its kubeconfig as it is written. If not, the user's credentials have
   * to be copied, and this method throws if they can expire.
   */
  private static boolean canReferTo(String name, SparkConf conf, String prefix) throws SparkException, IOException {
    JsonNode user = findUser(name);
    String subject = "the kubeconfig's user " + name;
    if (user.hasNonNull("auth-provider")) {
      // A refresh token may be valid only once, so two clients cannot share it.
      throw new SparkException(subject + " has an auth-provider, whose token only Spark's client can refresh");
    }
    boolean hasToken = !user.path("token").asText("").isEmpty();
    if (hasToken && user.hasNonNull("exec")) {
      throw new SparkException(subject + " has both a token and a credential plugin");
    }
    Optional<String> change = Stream.of(
        Stream.of("clientKeyFile", "clientCertFile").map(key -> prefix + key).filter(conf::contains),
        USER_OPTIONS.stream().filter(Kubeconfig::isSet),
        IGNORED_KEYS.stream().filter(user::hasNonNull).map(key -> "its key `" + key + "`")).flatMap(names -> names).findFirst();
    if (change.isPresent() && (hasToken || user.hasNonNull("exec"))) {
      throw new SparkException(subject + " has a token that may be renewed, which Evenkeel cannot combine with " + change.get());
    }
    return change.isEmpty() && !user.isMissingNode();
  }

  /** Returns the first user with this name in Spark's kubeconfig files, or a missing node. */
  private static JsonNode findUser(String name) throws IOException {
    for (String path : sparkKubeconfig().split(File.pathSeparator)) {
      if (new File(path).isFile()) {
        for (JsonNode entry : new YAMLMapper().readTree(new File(path)).path("users")) {
          if (entry.path("name").asText().equals(name)) {
            return entry.path("user");
          }
        }
      }
    }
    return Fleet.JSON.missingNode();
  }

  private static boolean isSet(String option) {
    return Utils.isNotNullOrEmpty(Utils.getSystemPropertyOrEnvVar(option));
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

  private static ObjectNode user(SparkConf conf, String prefix, Config client, boolean hasFixedToken) {
    ObjectNode user = Fleet.JSON.createObjectNode();
    putPem(user, "client-certificate", client.getClientCertData(), client.getClientCertFile());
    putPem(user, "client-key", client.getClientKeyData(), client.getClientKeyFile());
    String token = client.getOauthToken() != null ? client.getOauthToken() : client.getAutoOAuthToken();
    if (Utils.isNotNullOrEmpty(client.getUsername()) && Utils.isNotNullOrEmpty(client.getPassword())) {
      user.put("username", client.getUsername()).put("password", client.getPassword());
    } else if (hasFixedToken) {
      user.put("token", token.strip());
      // Spark reads this file once. Evenkeel follows its changes, and uses the token above if the file is deleted.
      if (conf.contains(prefix + "oauthTokenFile")) {
        user.put("tokenFile", absolute(conf.get(prefix + "oauthTokenFile")));
      }
    } else if (token != null) {
      // The only remaining source is a service account's token, which the kubelet rotates.
      user.put("tokenFile", absolute(Utils.getSystemPropertyOrEnvVar(
          Config.KUBERNETES_AUTH_SERVICEACCOUNT_TOKEN_FILE_SYSTEM_PROPERTY, Config.KUBERNETES_SERVICE_ACCOUNT_TOKEN_PATH)));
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
