package org.apache.spark.scheduler.cluster.evenkeel.allocator;

import static org.apache.spark.scheduler.cluster.evenkeel.common.Fixtures.assertContains;
import static org.apache.spark.scheduler.cluster.evenkeel.common.Fixtures.conf;
import static org.apache.spark.scheduler.cluster.evenkeel.common.Fixtures.json;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import org.apache.spark.SparkConf;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.pods.DecommissionSetup;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.pods.Fallback;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.pods.ProfileMemory;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.reader.BlockSettings;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.reader.OptionsReader;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Options;
import org.apache.spark.scheduler.cluster.evenkeel.common.Policies;
import org.apache.spark.scheduler.cluster.evenkeel.common.Settings;
import org.junit.jupiter.api.Test;

/** Tests the validation of settings, and what the fallback settings produce. */
final class SettingsTest {
  @Test
  void anInvalidSettingIsNamed() {
    for (String name : List.of("maxFreeRetries", "startTimeout", "replaceEarly", "maxRetryDelay", "replaceearly", "pool.grup")) {
      for (String value : List.of("-1", "soon", "")) {
        assertContains(Policies.PREFIX + name, settingsError(conf(Policies.PREFIX + name, value)));
      }
    }
  }

  @Test
  void releasedSettingsAreAccepted() {
    for (String name : "command url token.file pool.group pool.token.file pool.ca.file pool.checkVersions pool.timeout".split(" ")) {
      assertEquals("", settingsError(conf(Policies.PREFIX + name, "any")));
    }
  }

  @Test
  void invalidSpotSettingsAreNamed() {
    for (String setting : List.of("decommission.enabled=yes", "decommission.gracePeriod=0", "fallback.after=0",
        "fallback.node.selector.a b=c", "fallback.node.selector.=c", "fallback.node.selector.a=on demand", "fallback.node.selector.a=",
        "fallback.tolerations=a,b:Never")) {
      String[] parts = (Policies.PREFIX + setting).split("=", 2);
      assertContains(parts[0], settingsError(conf(parts)));
    }
  }

  @Test
  void validSettingsThatDoNotApplyOnlyCauseWarnings() {
    SparkConf conflict = conf("spark.evenkeel.decommission.enabled", "true").set("spark.evenkeel.drainDisrupted", "false");
    assertFalse(new Policies(conflict).decommissions);
    assertContains("spark.evenkeel.drainDisrupted", DecommissionSetup.warnings(conflict).toString());
    assertContains("fallback.after has no effect", new Fallback(conf("spark.evenkeel.fallback.after", "1m")).warning(json("")));
    assertContains("spot does not change", new Fallback(conf(Fallback.NODE_SELECTOR + "spot", "-")).warning(json("")));
  }

  @Test
  void scaleInNeedsDynamicAllocationAndEnablesDecommissioning() {
    SparkConf conf = conf(Policies.SCALE_IN, "true");
    assertFalse(new Policies(conf).decommissions);
    assertContains("no effect without spark.dynamicAllocation.enabled", DecommissionSetup.warnings(conf).toString());
    conf.set("spark.dynamicAllocation.enabled", "true");
    assertEquals(List.of(true, true), List.of(new Policies(conf).scalesIn, new Policies(conf).decommissions));
    assertEquals(List.of(), DecommissionSetup.warnings(conf));
    conf.set(Policies.DECOMMISSION, "false");
    assertContains("no effect without lossless decommissioning", DecommissionSetup.warnings(conf).toString());
  }

  @Test
  void anApplicationsIdleTimeoutReplacesTheMeasuredOne() {
    SparkConf conf = conf(Policies.SCALE_IN, "true").set("spark.dynamicAllocation.enabled", "true");
    assertFalse(OptionsReader.read(conf).hasOwnIdleTimeout);
    Options options = OptionsReader.read(conf.set("spark.dynamicAllocation.executorIdleTimeout", "5m")).build();
    assertEquals(List.of(true, 300_000L), List.of(options.hasOwnIdleTimeout, options.sparkIdleTimeoutMs));
  }

  @Test
  void everyKindOfExclusionIsRecognized() {
    assertFalse(OptionsReader.read(conf()).excludesOnFailure);
    for (String kind : List.of("blacklist", "excludeOnFailure", "excludeOnFailure.application", "excludeOnFailure.taskAndStage")) {
      assertTrue(OptionsReader.read(conf("spark." + kind + ".enabled", "true")).excludesOnFailure, kind);
    }
  }

  @Test
  void decommissioningKeepsTheHooksOfTheTemplate() {
    String start = "'postStart': {'exec': {'command': ['prepare']}}, ";
    String sleep = "'preStop': {'exec': {'command': ['sleep', '120']}}";
    String request = "'preStop': {'httpGet': {'port': 80}}";
    assertEquals(json(start + sleep), withDecommissioning(start + "'preStop': {'exec': {'command': ['/opt/decom.sh']}}"));
    assertEquals(json(request), withDecommissioning(request));
    assertEquals(json("'command': ['sh', '-c', '\\'$@\\'; exec sleep 120', 'preStop', 'upload', 'my logs']"),
        withDecommissioning("'preStop': {'exec': {'command': ['upload', 'my logs']}}").at("/preStop/exec"));
  }

  @Test
  void aTeamsOwnDecommissioningKeepsItsSignal() {
    for (String optOut : List.of("", "false")) {
      SparkConf conf = conf(Policies.DECOMMISSION, "true").set("spark.decommission.enabled", "true");
      DecommissionSetup.configureDriver(optOut.isEmpty() ? conf : conf.set(Policies.ON_SIGNAL, optOut));
      ObjectNode container = (ObjectNode) json("'lifecycle': {'preStop': {'exec': {'command': ['upload']}}}");
      DecommissionSetup.configurePod(conf, (ObjectNode) json(""), container);
      assertEquals(optOut.isEmpty() ? "/opt/decom.sh" : "preStop", container.at("/lifecycle/preStop/exec/command/3").asText());
      assertEquals("upload", container.at("/lifecycle/preStop/exec/command/4").asText());
    }
    SparkConf conf = conf(Policies.DECOMMISSION, "true");
    DecommissionSetup.configureDriver(conf);
    assertEquals("false", conf.get(Policies.ON_SIGNAL));
  }

  @Test
  void onlyTheApplicationEnablesTheMigrationAfterASignal() {
    for (String signalSetting : List.of("spark.decommission.enabled", Policies.ON_SIGNAL)) {
      SparkConf conf = conf(Policies.DECOMMISSION, "true").set(signalSetting, "true");
      assertEquals(signalSetting.equals(Policies.ON_SIGNAL), DecommissionSetup.warnings(conf).toString().contains("moves no data"));
      DecommissionSetup.configureDriver(conf);
      assertEquals("unset", conf.get(BlockSettings.MIGRATION, "unset"));
    }
    SparkConf conf = conf(Policies.DECOMMISSION, "true");
    DecommissionSetup.configureDriver(conf);
    assertEquals("true", conf.get(BlockSettings.MIGRATION));
  }

  @Test
  void decommissioningNeverShortensAGracePeriodThatATeamHasChosen() {
    for (int[] ownAndExpected : new int[][] {{600, 600}, {30, 20}, {5, 20}}) {
      ObjectNode pod = (ObjectNode) json("'spec': {'terminationGracePeriodSeconds': " + ownAndExpected[0] + "}");
      ObjectNode container = (ObjectNode) json("");
      DecommissionSetup.configurePod(conf(Policies.DECOMMISSION, "true").set(Policies.GRACE_PERIOD, "20s"), pod, container);
      assertEquals(ownAndExpected[1], pod.at("/spec/terminationGracePeriodSeconds").asInt());
      assertEquals(ownAndExpected[1], container.at("/lifecycle/preStop/exec/command/1").asInt());
    }
  }

  private static JsonNode withDecommissioning(String hooks) {
    ObjectNode container = (ObjectNode) json("'lifecycle': {" + hooks + "}");
    DecommissionSetup.configurePod(conf(Policies.DECOMMISSION, "true"), (ObjectNode) json(""), container);
    return container.get("lifecycle");
  }

  @Test
  void decommissioningSettingsWithoutEffectAreNamed() {
    assertEquals(List.of(), DecommissionSetup.warnings(conf()));
    assertContains("has no effect", DecommissionSetup.warnings(conf(Policies.GRACE_PERIOD, "30s")).toString());
    SparkConf conf = conf(Policies.DECOMMISSION, "true").set("spark.kubernetes.executor.terminationGracePeriodSeconds", "120");
    assertEquals(List.of(), DecommissionSetup.warnings(conf));
    conf.set(Policies.GRACE_PERIOD, "3m").set("spark.storage.decommission.enabled", "false");
    assertContains("terminationGracePeriodSeconds is ignored", DecommissionSetup.warnings(conf).get(0));
    assertContains("lose their shuffle data", DecommissionSetup.warnings(conf).get(1));
  }

  @Test
  void aHandOverNamesTheFeaturesThatItTurnsOff() {
    SparkConf conf = conf(ProfileMemory.MAX_MEMORY, "2g").set(Fallback.NODE_SELECTOR + "spot", "-").set(Policies.DECOMMISSION, "false")
        .set(Policies.PREFIX + "maxFreeRetries", "1");
    assertEquals(List.of(ProfileMemory.MAX_MEMORY, Fallback.NODE_SELECTOR + "spot"), Settings.optionalFeatures(conf));
  }

  @Test
  void theFallbackChangesLabelsAndAddsTolerations() {
    SparkConf conf = conf("spark.evenkeel.fallback.node.selector.karpenter.sh/capacity-type", "on-demand")
        .set("spark.evenkeel.fallback.node.selector.spot", "-").set("spark.evenkeel.fallback.after", "90")
        .set("spark.evenkeel.fallback.tolerations", "example.com/team=a:NoSchedule, costly");
    assertEquals("", settingsError(conf));
    ObjectNode group = (ObjectNode) json("'template': {'spec': {}}");
    new Fallback(conf()).addTo(group);
    assertFalse(group.has("fallbacks"));
    new Fallback(conf).addTo(group);
    assertEquals(json("'after': '90s', 'node_selector': {'karpenter.sh/capacity-type': 'on-demand', 'spot': null}, 'tolerations': ["
        + "{'key': 'example.com/team', 'operator': 'Equal', 'value': 'a', 'effect': 'NoSchedule'}, {'key': 'costly', 'operator': 'Exists'}]"),
        group.at("/fallbacks/0"));
    assertEquals("15s", group.path("fallbacks_urgent_after").asText());
  }

  @Test
  void theUrgentFallbackFollowsALoweredGracePeriod() {
    SparkConf conf = conf(Fallback.NODE_SELECTOR + "capacity", "on-demand");
    Fallback fallback = new Fallback(conf);
    conf.set("spark.evenkeel.decommission.gracePeriod", "32s");
    ObjectNode group = (ObjectNode) json("'template': {'spec': {}}");
    fallback.addTo(group);
    assertEquals("4s", group.path("fallbacks_urgent_after").asText());
  }

  private static String settingsError(SparkConf conf) {
    try {
      OptionChecks.validate(conf);
      return "";
    } catch (InvalidSettingException e) {
      return e.getMessage();
    }
  }
}
