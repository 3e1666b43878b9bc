<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dev.evenkeel</groupId>
  <artifactId>evenkeel-spark</artifactId>
  <version>0.3.0</version>
  <name>Evenkeel for Spark</name>

  <properties>
    <maven.compiler.release>11</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>
    <!-- The oldest supported Spark 4. The allocator uses only what Spark 3.5 and Scala 2.12 have as well. -->
    <spark.version>4.0.2</spark.version>
    <fabric8.version>7.1.0</fabric8.version>
    <!-- log4j-core contains an annotation processor, which the tests do not need. -->
    <maven.compiler.proc>none</maven.compiler.proc>
  </properties>

  <!-- Spark provides all of these in its jars directory. Only the artifacts needed to compile are fetched. -->
  <dependencies>
    <dependency>
      <groupId>org.apache.spark</groupId>
      <artifactId>spark-core_2.13</artifactId>
      <version>${spark.version}</version>
      <scope>provided</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency>
      <groupId>org.apache.spark</groupId>
      <artifactId>spark-common-utils_2.13</artifactId>
      <version>${spark.version}</version>
      <scope>provided</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency>
      <groupId>org.apache.spark</groupId>
      <artifactId>spark-network-common_2.13</artifactId>
      <version>${spark.version}</version>
      <scope>provided</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency>
      <groupId>org.apache.spark</groupId>
      <artifactId>spark-network-shuffle_2.13</artifactId>
      <version>${spark.version}</version>
      <scope>provided</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency>
      <groupId>org.apache.spark</groupId>
      <artifactId>spark-launcher_2.13</artifactId>
      <version>${spark.version}</version>
      <scope>provided</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency>
      <groupId>org.apache.spark</groupId>
      <artifactId>spark-kubernetes_2.13</artifactId>
      <version>${spark.version}</version>
      <scope>provided</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency>
      <groupId>io.fabric8</groupId>
      <artifactId>kubernetes-client-api</artifactId>
      <version>${fabric8.version}</version>
      <scope>provided</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency>
      <groupId>io.fabric8</groupId>
      <artifactId>kubernetes-model-core</artifactId>
      <version>${fabric8.version}</version>
      <scope>provided</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency>
      <groupId>io.fabric8</groupId>
      <artifactId>kubernetes-model-common</artifactId>
      <version>${fabric8.version}</version>
      <scope>provided</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency>
      <groupId>org.apache.hadoop</groupId>
      <artifactId>hadoop-client-api</artifactId>
      <version>3.4.1</version>
      <scope>provided</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency>
      <groupId>org.scala-lang</groupId>
      <artifactId>scala-library</artifactId>
      <version>2.13.16</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.dataformat</groupId>
      <artifactId>jackson-dataformat-yaml</artifactId>
      <version>2.18.2</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>jakarta.servlet</groupId>
      <artifactId>jakarta.servlet-api</artifactId>
      <version>5.0.0</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>io.dropwizard.metrics</groupId>
      <artifactId>metrics-core</artifactId>
      <version>4.2.30</version>
      <scope>provided</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency>
      <groupId>org.apache.xbean</groupId>
      <artifactId>xbean-asm9-shaded</artifactId>
      <version>4.26</version>
      <scope>provided</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency>
      <groupId>org.objenesis</groupId>
      <artifactId>objenesis</artifactId>
      <version>3.3</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
      <version>2.0.16</version>
      <scope>provided</scope>
    </dependency>

    <!-- The unit tests need JUnit 5, the last for Java 11, and what the Spark classes that they use load at run time. -->
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <version>5.14.5</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.logging.log4j</groupId>
      <artifactId>log4j-core</artifactId>
      <version>2.24.3</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.logging.log4j</groupId>
      <artifactId>log4j-slf4j2-impl</artifactId>
      <version>2.24.3</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-buffer</artifactId>
      <version>4.1.118.Final</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.clearspring.analytics</groupId>
      <artifactId>stream</artifactId>
      <version>2.9.8</version>
      <scope>test</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency>
      <groupId>org.roaringbitmap</groupId>
      <artifactId>RoaringBitmap</artifactId>
      <version>1.3.0</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.commons</groupId>
      <artifactId>commons-collections4</artifactId>
      <version>4.4</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.commons</groupId>
      <artifactId>commons-lang3</artifactId>
      <version>3.17.0</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.hadoop</groupId>
      <artifactId>hadoop-client-runtime</artifactId>
      <version>3.4.1</version>
      <scope>test</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency>
      <groupId>org.apache.ivy</groupId>
      <artifactId>ivy</artifactId>
      <version>2.5.3</version>
      <scope>test</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
  </dependencies>

  <build>
    <finalName>evenkeel-spark</finalName>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.13.0</version>
        <configuration>
          <compilerArgs>
            <arg>-Xlint:unchecked,rawtypes,deprecation,try,serial,fallthrough,cast</arg>
            <arg>-Werror</arg>
            <!-- By default, each string concatenation generates classes when it first runs, which delays the first executor. -->
            <arg>-XDstringConcat=inline</arg>
          </compilerArgs>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <version>3.4.2</version>
        <configuration>
          <archive>
            <addMavenDescriptor>false</addMavenDescriptor>
            <manifest><mainClass>org.apache.spark.scheduler.cluster.evenkeel.Standby</mainClass></manifest>
          </archive>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>3.5.6</version>
        <configuration>
          <failIfNoTests>true</failIfNoTests>
        </configuration>
      </plugin>
      <!-- `mvn spotless:apply` formats new files, and `mvn spotless:check` checks them. Both need Java 17. No build phase runs them. -->
      <plugin>
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
        <version>3.11.0</version>
        <configuration>
          <java>
            <!-- Later versions need Java 21. -->
            <googleJavaFormat><version>1.28.0</version></googleJavaFormat>
            <includes>
              <include>src/**/*.java</include>
              <include>tests/**/*.java</include>
            </includes>
            <!-- These files predate the formatter. Do not add to the list. -->
            <excludes>
              <exclude>src/main/java/dev/evenkeel/spark/Allocator.java</exclude>
              <exclude>%regex[src/main/java/.*/evenkeel/(EvenkeelClusterManager|Standby).java]</exclude>
              <exclude>%regex[(?x)src/main/java/.*/evenkeel/(allocator(/[a-z]+)?|internals)/(
                AbortableTasks | AdmittedPods | AllocatorPods | AllocatorTargets | BackendPoller | BarrierRoom |
                DecommissionSetup | Departure | Exclusions | ExecutorSizes | ExecutorTime |
                FailureDiscount | FailureLimit | Fallback | FallbackSuspension | InvalidSettingException | Kubeconfig | LargerExecutors
                | LeavingMarker | Links | MemoryDiagnosis | MemorySize | PeerRoom
                | PhaseSampler | PodAllocator | PodDisruptions | PodRefresher | PodTemplate | ProfileMemory | RecoveryMode |
                ResizePlugins | Summary | TargetFloors | TaskError | TaskNeeds | TaskResults |
                TemplateDirs
              ).java]</exclude>
              <exclude>%regex[(?x)src/main/java/.*/evenkeel/common/(
                Binary | ChildProcess | ExecutorLoss | ExecutorProvider | ExecutorTracker | Fleet | FleetManager | FleetSource |
                GroupMonitor | Groups | LeaseFile | LocalDirs | LossLog | LostExecutors | Policies | PrivateFile | Redactor | Requests |
                RunningTasks | Scala | Settings | Shortfall | Timer
              ).java]</exclude>
              <exclude>%regex[(?x)src/main/java/.*/evenkeel/master/(
                AuthenticatedFiles | Capacity | ClassArchive | DeviceLauncher | Devices | DriverIsolation | EvenkeelBackend | Launch |
                LauncherHandle | LocalExecutors | LogServlet | PoolExecutors | PoolQueue | ProcessExecutors |
                StandbyClient | WarmPython | Warmup
              ).java]</exclude>
              <exclude>%regex[(?x)src/test/java/.*/evenkeel/allocator(/[a-z]+)?/(
                AdmittedPodsTest | BarrierRoomTest | DepartureTest | FailureLimitTest | FallbackSuspensionTest | LargerExecutorsTest |
                MemoryDiagnosisTest | OptionChecksTest | PeerRoomTest | ProfileMemoryTest | SettingsTest | TaskNeedsTest
              ).java]</exclude>
              <exclude>%regex[(?x)src/test/java/.*/evenkeel/common/(
                ExecutorLossTest | Fixtures | LeaseFileTest | LostExecutorsTest | ReportingTest
              ).java]</exclude>
              <exclude>%regex[tests/allocator/(CheckLinks|CustomStep|SettingsPage|ShardStep|TokenStep).java]</exclude>
              <exclude>%regex[tests/rig/hosted/(Driver|HostedExecutor|UnreadableException).java]</exclude>
              <exclude>%regex[tests/jobs/cluster/(Gated|Oversized|Pipeline|SlowReader).java]</exclude>
              <exclude>%regex[tests/master/suites/(RunExcept|SuiteMaster).java]</exclude>
            </excludes>
          </java>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- `mvn test -Dspark.home=DIR` runs the unit tests with the jars of that Spark installation, such as Spark 3.5. -->
    <profile>
      <id>installed-spark</id>
      <activation><property><name>spark.home</name></property></activation>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-surefire-plugin</artifactId>
            <configuration>
              <!-- `compile` includes the provided dependencies. Java expands the wildcard only outside a manifest. -->
              <classpathDependencyScopeExclude>compile</classpathDependencyScopeExclude>
              <classpathDependencyExcludes>org.apache.*:*,io.netty:*</classpathDependencyExcludes>
              <additionalClasspathElements>${spark.home}/jars/*</additionalClasspathElements>
              <useManifestOnlyJar>false</useManifestOnlyJar>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
