# A pool of warm executors for local Dask and Spark programs (docs/python/pool.md):
#
#   evenkeel run examples/pool.yaml
#
# It needs `python` with dask-evenkeel and `spark-submit` on PATH, and the plug-in's jar; remove the group that you don't need.
fleet: warm
cluster: process

groups:
  dask:
    target: 4
    pool: true
    command: [python, -m, dask_evenkeel.standby]   # append modules to preload, such as pandas or torch
  spark:
    target: 4
    pool: true
    command: [spark-submit, --driver-memory, 1g, $(EVENKEEL_JAR)]   # memory per executor; append Python modules to preload
    inherit_env: [EVENKEEL_JAR, JAVA_HOME, PYSPARK_PYTHON, SPARK_HOME]
