package org.apache.spark.scheduler.cluster.evenkeel.allocator.pods;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.spark.SparkConf;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.InvalidSettingException;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.pods.FallbackSuspension.Verdict;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.report.Summary;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Text;
import org.apache.spark.scheduler.cluster.evenkeel.common.ExecutorLoss;
import org.apache.spark.scheduler.cluster.evenkeel.common.Fleet;
import org.apache.spark.scheduler.cluster.evenkeel.common.FleetManager;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.scheduler.cluster.evenkeel.common.Policies;
import org.apache.spark.scheduler.cluster.evenkeel.common.Timer;
import org.slf4j.Logger;

/** Translates {@code spark.evenkeel.fallback.*}, the nodes to use when the preferred ones are unavailable, into a group's fallbacks. */
public final class Fallback {
  private static final Logger LOG = Loggers.of(Fallback.class);
  /** A label's key follows this prefix. */
  public static final String NODE_SELECTOR = Policies.PREFIX + "fallback.node.selector.";
  private static final String TOLERATIONS = Policies.PREFIX + "fallback.tolerations";
  private static final String AFTER = Policies.PREFIX + "fallback.after";
  /** The value that removes a label from the selector. No label can have it. */
  private static final String REMOVE = "-";
  /** A replacement waits for a preferred node for an eighth of the notice. It needs the rest to get a node and the blocks. */
  private static final int NOTICE_DIVISOR = 8;

  private static final String NAME = "[A-Za-z0-9](?:[\\w.-]{0,61}[A-Za-z0-9])?";
  private static final String DNS_LABEL = "[a-z0-9](?:[a-z0-9-]*[a-z0-9])?";
  private static final String KEY = "(?:(?=[^/]{1,253}/)" + DNS_LABEL + "(?:\\." + DNS_LABEL + ")*/)?" + NAME;
  /** The syntax of a taint in kubectl, except that the effect is optional. */
  private static final Pattern TAINT = Pattern.compile("(" + KEY + ")(?:=(" + NAME + "))?(?::(NoSchedule|PreferNoSchedule|NoExecute))?");

  private final ObjectNode nodeSelector = Fleet.JSON.createObjectNode();
  private final ArrayNode tolerations = Fleet.JSON.createArrayNode();
  private final SparkConf conf;
  private final long afterSeconds;
  private final boolean hasDelay;
  private final FallbackSuspension suspension = new FallbackSuspension();

  /** Throws an IllegalArgumentException that names the setting if a value is invalid. */
  public Fallback(SparkConf conf) {
    this.conf = conf;
    for (var setting : conf.getAllWithPrefix(NODE_SELECTOR)) {
      addLabel(setting._1(), setting._2().strip());
    }
    for (String taint : conf.get(TOLERATIONS, "").split(",")) {
      if (!taint.isBlank()) {
        addToleration(taint.strip());
      }
    }
    afterSeconds = Policies.positiveDuration(conf, AFTER, "5m").toSeconds();
    hasDelay = conf.contains(AFTER);
  }

  /** {@link HookAdmission} may lower the grace period at any time. */
  private long urgentSeconds() {
    return Math.max(1, Math.min(afterSeconds, new Policies(conf).decommissionGracePeriod.toSeconds() / NOTICE_DIVISOR));
  }

  private void addLabel(String key, String value) {
    if (!key.matches(KEY)) {
      throw new InvalidSettingException(NODE_SELECTOR + key + " does not end with a valid label key");
    }
    if (!value.equals(REMOVE) && !value.matches(NAME)) {
      throw new InvalidSettingException(NODE_SELECTOR + key + " must be a label value, or " + REMOVE + " to remove the label");
    }
    nodeSelector.put(key, value.equals(REMOVE) ? null : value);
  }

  private void addToleration(String taint) {
    Matcher parts = TAINT.matcher(taint);
    if (!parts.matches()) {
      throw new InvalidSettingException(TOLERATIONS + ": " + taint + " is not of the form KEY[=VALUE][:EFFECT], where EFFECT is "
          + "NoSchedule, PreferNoSchedule or NoExecute");
    }
    ObjectNode toleration = tolerations.addObject().put("key", parts.group(1)).put("operator", parts.group(2) == null ? "Exists" : "Equal");
    if (parts.group(2) != null) {
      toleration.put("value", parts.group(2));
    }
    if (parts.group(3) != null) {
      toleration.put("effect", parts.group(3));
    }
  }

  public boolean isConfigured() {
    return !nodeSelector.isEmpty() || !tolerations.isEmpty();
  }

  /** Returns how long a pod waits for a preferred node before the fallback is tried, or zero without a fallback. */
  public Duration delay() {
    return Duration.ofSeconds(isConfigured() ? afterSeconds : 0);
  }

  /** Returns why the settings have no effect on pods with this template, or null if they have one or are absent. */
  public String warning(JsonNode template) {
    if (!isConfigured()) {
      return hasDelay ? AFTER + " has no effect without " + NODE_SELECTOR + "* or " + TOLERATIONS : null;
    }
    if (differsFrom(template)) {
      return null;
    }
    return nodeSelector.isEmpty()
        ? TOLERATIONS + " adds nothing to the executors' tolerations"
        : NODE_SELECTOR + nodeSelector.fieldNames().next() + " does not change the executors' node selector";
  }

  /** Adds the fallback to a group of the fleet file, unless it is suspended or would change nothing. */
  public void addTo(ObjectNode group) {
    if (!suspension.isActive() && differsFrom(group.path("template"))) {
      ObjectNode fallback = group.putArray("fallbacks").addObject().put("after", afterSeconds + "s");
      fallback.set("node_selector", nodeSelector.deepCopy());
      fallback.set("tolerations", tolerations.deepCopy());
      group.put("fallbacks_urgent_after", urgentSeconds() + "s");
    }
  }

  /** Returns whether the fallback would change this template or pod. */
  boolean differsFrom(JsonNode template) {
    JsonNode spec = template.path("spec");
    boolean differs = false;
    for (String key : (Iterable<String>) nodeSelector::fieldNames) {
      JsonNode current = spec.path("nodeSelector").path(key);
      differs |= nodeSelector.get(key).isNull() ? !current.isMissingNode() : !current.equals(nodeSelector.get(key));
    }
    for (JsonNode toleration : tolerations) {
      boolean isPresent = false;
      for (JsonNode current : spec.path("tolerations")) {
        isPresent |= current.equals(toleration);
      }
      differs |= !isPresent;
    }
    return differs;
  }

  public void onRegistered() {
    suspension.onRegistered();
  }

  /** Returns whether the fallback may have caused this loss, which then counts as no failure. Suspends a fallback that doesn't work. */
  public boolean excuses(ExecutorLoss loss, FleetManager manager) {
    if (!loss.isRejection && (loss.hadRegistered || !loss.isFailure)) {
      return false;
    }
    Verdict verdict = suspension.onFailure(loss.isRejection, Timer.nowMs());
    if (verdict == Verdict.SUSPEND) {
      onSuspended(manager, loss.description);
    }
    return verdict != Verdict.COUNT;
  }

  boolean wasUsed() {
    return suspension.wasUsed();
  }

  /** Suspends the fallback, unless it is already suspended. */
  void suspend(FleetManager manager, String failure) {
    if (suspension.begin(Timer.nowMs())) {
      onSuspended(manager, failure);
    }
  }

  private void onSuspended(FleetManager manager, String failure) {
    LOG.warn("New executors use only the preferred nodes for {} minutes, because the fallback may have caused this failure: {}",
        FallbackSuspension.LENGTH.toMinutes(), failure);
    manager.reloadGroups();
    manager.timer.after(FallbackSuspension.LENGTH, () -> {
      suspension.end();
      manager.reloadGroups();
    });
  }

  /** Logs each switch to the fallback, and adds a line to the summary if there was one. */
  public void report(FleetManager manager, Summary summary) {
    AtomicLong switches = new AtomicLong();
    manager.addNoticeListener(notice -> {
      if (notice.path("diagnostic").asText().equals("fallback_in_use")) {
        switches.incrementAndGet();
        suspension.onFallbackUsed();
        LOG.info("The fallback changes the node selector by {}, and adds the tolerations {}", nodeSelector, tolerations);
      }
    });
    summary.add(() -> switches.get() == 0
        ? List.of()
        : List.of("fallback: new executors switched to the fallback nodes " + Text.count(switches.get(), "time")));
  }
}
