package org.apache.spark.scheduler.cluster.evenkeel.master;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.spark.SparkException;
import org.apache.spark.resource.ExecutorResourceRequest;
import org.apache.spark.resource.ResourceProfile;
import org.apache.spark.scheduler.cluster.evenkeel.common.ExecutorProvider;
import org.apache.spark.scheduler.cluster.evenkeel.common.Groups;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.slf4j.Logger;
import scala.Tuple2;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Executors that run as pods. {@code evenkeel import-spark} builds their template from the Spark settings. This class is
 * frozen: new features go into {@code PodAllocator}.
 */
final class PodExecutors implements ExecutorProvider {
  private static final Logger LOG = Loggers.of(PodExecutors.class);
  private static final String IMAGE = "spark.kubernetes.container.image";
  private static final String OPTIONS_ANNOTATION = "evenkeel.dev/java-options";
  private static final List<String> SETTING_PREFIXES = List.of("spark.executor.", "spark.executorEnv.", "spark.kubernetes.",
      "spark.app.name", "spark.dynamicAllocation.", "spark.memory.offHeap.", "spark.decommission.", "spark.local.dir");
  /** Settings that Spark applies only to executors of the default profile. */
  private static final Pattern DEFAULT_PROFILE_ONLY =
      Pattern.compile("spark\\.executor\\.resource\\..*|spark\\.kubernetes\\.executor\\.(request|limit)\\.cores");
  /** The setting that corresponds to each kind of memory in a resource profile. */
  private static final Map<String, String> MEMORY_SETTINGS = Map.of("memory", "spark.executor.memory",
      "memoryOverhead", "spark.executor.memoryOverhead", "offHeap", "spark.memory.offHeap.size",
      "pyspark.memory", "spark.executor.pyspark.memory");

  private final Launch launch;
  private final String binary;

  PodExecutors(Launch launch, String binary) throws SparkException {
    this.launch = launch;
    this.binary = binary;
    launch.checkHostIsResolvable();
    LOG.warn("spark+evenkeel://kube keeps working but gets no new features. Prefer a k8s:// master with"
        + " --conf spark.kubernetes.allocation.pods.allocator=dev.evenkeel.spark.Allocator");
  }

  /** In a pod, Evenkeel waits up to 5 minutes for the API server. */
  @Override
  public Duration startTimeout() {
    return Duration.ofMinutes(6);
  }

  @Override
  public List<String> options() {
    List<String> options = new ArrayList<>(List.of("--cluster", "kube"));
    String context = launch.conf.get("spark.kubernetes.context", "");
    if (!context.isEmpty()) {
      options.addAll(List.of("--context", context));
    }
    return options;
  }

  @Override
  public ObjectNode fleetSettings() throws SparkException, IOException {
    ObjectNode file = importSettings(launch.sc.resourceProfileManager().defaultResourceProfile());
    // As in Spark, the executors belong to the driver's pod or to nothing, and never expire.
    if (!file.path("config").has("owner")) {
      boolean leavesPods = file.path("shutdown").asText().equals("leave");
      file.withObject("/config").put("owner", isInPod() && !leavesPods ? "driver" : "none");
    }
    return file;
  }

  private static boolean isInPod() {
    return System.getenv("KUBERNETES_SERVICE_HOST") != null
        && new File("/var/run/secrets/kubernetes.io/serviceaccount/token").exists();
  }

  @Override
  public ObjectNode group(ResourceProfile profile) throws SparkException, IOException {
    ObjectNode group = (ObjectNode) importSettings(profile).path("groups").path("executors");
    // Spark itself decides how many executors to run and which ones to remove.
    group.remove(List.of("target", "maximum", "scale_down", "shrink", "idle_timeout"));
    if (!isRollEnabled()) {
      group.remove("roll");
    }
    ObjectNode template = group.withObject("template");
    for (JsonNode container : template.path("spec").path("containers")) {
      if (isExecutorContainer(container)) {
        addExecutorVariables((ObjectNode) container, profile);
        if (profile.id() != Groups.DEFAULT_PROFILE) {
          retainProfileResources((ObjectNode) container.path("resources"), profile);
        }
        addJavaOptions(template, (ObjectNode) container);
      }
    }
    return group;
  }

  /**
   * Spark rolls executors only if its ExecutorRollPlugin is enabled and decommissioning lets them migrate their data.
   */
  private boolean isRollEnabled() {
    return launch.conf.get("spark.plugins", "").contains("ExecutorRollPlugin")
        && launch.conf.getBoolean("spark.decommission.enabled", false);
  }

  /**
   * Keeps only the resources that a custom profile requests. Limits and devices from the settings and the pod template
   * apply to the default profile only.
   */
  private static void retainProfileResources(ObjectNode resources, ResourceProfile profile) {
    Set<String> requested = new HashSet<>(Set.of("memory"));
    CollectionConverters.asJava(profile.getCustomExecutorResources()).forEach((name, request) -> requested.add(request.vendor() + "/" + name));
    resources.withObject("limits").retain(requested);
    resources.withObject("requests").retain("cpu", "memory");
  }

  private static boolean isExecutorContainer(JsonNode container) {
    for (JsonNode arg : container.path("args")) {
      if (arg.asText().equals("executor")) {
        return true;
      }
    }
    return false;
  }

  /** Adds the environment variables that the entry point of Spark's image requires. */
  private void addExecutorVariables(ObjectNode container, ResourceProfile profile) {
    ArrayNode variables = container.withArray("env");
    addSecrets(variables);
    launch.environment().forEach((name, value) -> {
      if (!launch.conf.contains("spark.executorEnv." + name)) {
        set(variables, name).put("value", value);
      }
    });
    set(variables, "SPARK_DRIVER_URL").put("value", Launch.escape(launch.driverUrl()));
    set(variables, "SPARK_APPLICATION_ID").put("value", launch.application);
    set(variables, "SPARK_EXECUTOR_ID").put("value", Launch.NUMBER);
    set(variables, "SPARK_RESOURCE_PROFILE_ID").put("value", String.valueOf(profile.id()));
    set(variables, "SPARK_EXECUTOR_POD_NAME").putObject("valueFrom").putObject("fieldRef").put("fieldPath", "metadata.name");
  }

  /** Returns the path of the executors' authentication secret file, or an empty string if none is configured. */
  private String secretFile() {
    return launch.conf.get("spark.authenticate.secret.file.executor", launch.conf.get("spark.authenticate.secret.file", ""));
  }

  /**
   * Adds the secrets for which neither a Secret nor a file is configured as plain environment variables, as Spark does.
   * Logs a warning, because every user who can read pods can see them.
   */
  private void addSecrets(ArrayNode variables) {
    Set<String> existing = new HashSet<>();
    variables.forEach(variable -> existing.add(variable.path("name").asText()));
    launch.secrets().forEach((name, value) -> {
      if (!existing.contains(name) && !(name.equals(Launch.SECRET) && !secretFile().isEmpty())) {
        LOG.warn("{} is visible to every user who can read pods: store it in a Secret and add"
            + " --conf spark.kubernetes.executor.secretKeyRef.{}=SECRET:KEY",
            name, name);
        set(variables, name).put("value", value);
      }
    });
  }

  /**
   * Adds the JVM options. Spark's image takes one option per environment variable, and the roughly 25 variables are
   * expensive for the API server. The leading options that need no quoting are therefore passed in a JVM argument file,
   * and only the rest as variables.
   */
  private void addJavaOptions(ObjectNode template, ObjectNode container) {
    ArrayNode variables = container.withArray("env");
    remove(variables, name -> name.startsWith("SPARK_JAVA_OPT_"));
    List<String> options = new ArrayList<>(launch.options());
    if (!secretFile().isEmpty()) {
      // Spark reads the secret file only if the master is Kubernetes.
      options.add(0, "-Dspark.master=k8s://evenkeel");
      options.add(0, Launch.escape("-Dspark.authenticate.secret.file=" + secretFile()));
    }
    List<String> simple = options.stream().takeWhile(option -> option.matches("[\\w+=:,./-]+")).collect(Collectors.toList());
    if (!simple.isEmpty()) {
      template.withObject("/metadata/annotations").put(OPTIONS_ANNOTATION, String.join("\n", simple));
      ObjectNode volume = template.withObject("spec").withArray("volumes").addObject().put("name", "evenkeel-java");
      volume.withObject("downwardAPI").withArray("items").addObject().put("path", "options")
          .putObject("fieldRef").put("fieldPath", "metadata.annotations['" + OPTIONS_ANNOTATION + "']");
      container.withArray("volumeMounts").addObject().put("name", "evenkeel-java").put("mountPath", "/etc/evenkeel");
      options.subList(0, simple.size()).clear();
      options.add(0, "@/etc/evenkeel/options");
    }
    for (int number = 0; number < options.size(); number++) {
      Launch.addVariable(variables, "SPARK_JAVA_OPT_" + number, options.get(number));
    }
  }

  /** Adds an environment variable, replacing any existing variable with that name. */
  private static ObjectNode set(ArrayNode variables, String name) {
    remove(variables, name::equals);
    return variables.addObject().put("name", name);
  }

  private static void remove(ArrayNode variables, Predicate<String> matchesName) {
    for (int index = variables.size() - 1; index >= 0; index--) {
      if (matchesName.test(variables.get(index).path("name").asText())) {
        variables.remove(index);
      }
    }
  }

  /** Converts the Spark settings, overridden by the profile's resources, into a fleet file. */
  private ObjectNode importSettings(ResourceProfile profile) throws SparkException, IOException {
    List<String> command = new ArrayList<>(List.of(binary, "import-spark", "-"));
    if (!launch.conf.contains(IMAGE) && !launch.conf.contains("spark.kubernetes.executor.container.image")) {
      set(command, IMAGE, "apache/spark:" + launch.sc.version());
    }
    Map<String, ExecutorResourceRequest> requests = new HashMap<>(profile.executorResourcesJMap());
    // A task-only profile uses the devices of the default executors.
    requests.putAll(CollectionConverters.asJava(profile.getCustomExecutorResources()));
    requests.forEach((name, request) -> {
      if (name.equals("cores")) {
        set(command, "spark.executor.cores", String.valueOf(request.amount()));
      } else if (MEMORY_SETTINGS.containsKey(name)) {
        set(command, MEMORY_SETTINGS.get(name), request.amount() + "m");
      } else {
        set(command, "spark.executor.resource." + name + ".amount", String.valueOf(request.amount()));
        if (!request.vendor().isEmpty()) {
          set(command, "spark.executor.resource." + name + ".vendor", request.vendor());
        }
      }
    });
    if (profile.id() != Groups.DEFAULT_PROFILE) {
      // Override the pod template's CPU limit, which may be lower than this profile's request.
      set(command, "spark.kubernetes.executor.limit.cores", String.valueOf(launch.cores(profile)));
    }
    StringBuilder settings = new StringBuilder();
    for (Tuple2<String, String> setting : launch.conf.getAll()) {
      boolean applies = profile.id() == Groups.DEFAULT_PROFILE || !DEFAULT_PROFILE_ONLY.matcher(setting._1()).matches();
      if (applies && SETTING_PREFIXES.stream().anyMatch(setting._1()::startsWith)) {
        String value = setting._2().replace("\\", "\\\\").replace("\n", "\\n").replace("\r", "\\r");
        settings.append(setting._1()).append('=').append(value).append('\n');
      }
    }
    Process process = new ProcessBuilder(command).start();
    try (OutputStream in = process.getOutputStream()) {
      in.write(settings.toString().getBytes(StandardCharsets.UTF_8));
    }
    JsonNode file = new YAMLMapper().readTree(process.getInputStream());
    String stderr = new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8).strip();
    try {
      // Exit status 1 means that some settings have no equivalent; they are listed on standard error.
      if (process.waitFor() > 1 || !(file instanceof ObjectNode)) {
        throw new SparkException("Cannot build a pod template from the Spark settings: " + stderr);
      }
      if (!stderr.isEmpty()) {
        LOG.info("{}", stderr);
      }
      return (ObjectNode) file;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new SparkException("Interrupted while converting the Spark settings", e);
    }
  }

  private static void set(List<String> command, String key, String value) {
    command.addAll(List.of("--set", key + "=" + value));
  }
}
