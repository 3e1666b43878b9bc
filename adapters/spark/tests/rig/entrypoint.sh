#!/bin/bash
# Starts a driver or an executor from its arguments and environment variables, like the entry point of Spark's images. Runs other
# commands unchanged. Like that entry point, it gives an unknown user id a name, without which Hadoop fails.
grep -q "^[^:]*:x:$UID:" /etc/passwd || echo "$UID:x:$UID:0:anonymous uid:$SPARK_HOME:/bin/false" >>/etc/passwd
case ${1-} in
  driver) exec "$SPARK_HOME/bin/spark-submit" --deploy-mode client --conf "spark.driver.bindAddress=$SPARK_DRIVER_BIND_ADDRESS" "${@:2}" ;;
  executor) ;;
  *) exec "$@" ;;
esac
mapfile -t options < <(env | grep '^SPARK_JAVA_OPT_' | sort -t_ -k4 -n | cut -d= -f2-)
exec java "${options[@]}" "-Xms$SPARK_EXECUTOR_MEMORY" "-Xmx$SPARK_EXECUTOR_MEMORY" -cp "${SPARK_CLASSPATH:+$SPARK_CLASSPATH:}$SPARK_HOME/jars/*" \
  org.apache.spark.scheduler.cluster.k8s.KubernetesExecutorBackend --driver-url "$SPARK_DRIVER_URL" --executor-id "$SPARK_EXECUTOR_ID" \
  --cores "$SPARK_EXECUTOR_CORES" --app-id "$SPARK_APPLICATION_ID" --hostname "$SPARK_EXECUTOR_POD_IP" \
  --resourceProfileId "$SPARK_RESOURCE_PROFILE_ID" --podName "$SPARK_EXECUTOR_POD_NAME"
